#include "router/redis/port/direct_reader_io.hpp"

#include <functional>

#include <boost/container/static_vector.hpp>

namespace troupe::router::redis {

direct_reader::~direct_reader() {
  if (read_count_ > 0)
    shared_.metrics.read_latency.record(
      shared_.environment.clock->now() - began_, read_count_);
}

storage::read_batch& direct_reader::batch() {
  if (!batch_) {
    const auto& clock = *shared_.environment.clock;
    began_ = clock.now();
    watch_ = [&clock](time_point since) { return clock.now() - since; };
    batch_.emplace(began_, clock.trust(), &watch_);
    wall_ms_ = storage::to_wall_ms(clock.wall_time());
  }
  return *batch_;
}

void direct_reader::prefetch(std::span<const parsed_commands> groups) {
  auto reads
    = boost::container::static_vector<parsed_command*, command_batch::capacity>{};
  auto rows
    = boost::container::static_vector<storage::wanted_row, command_batch::capacity>{};
  for (const auto group : groups)
    for (auto& x : group) {
      const auto* local = is_read(x.what.spec->id) ? shards_.find(x.in) : nullptr;
      if (local == nullptr)
        continue;
      x.shard = local->shard;
      const auto& arguments = x.what.arguments;
      x.row = {
        local->reader,
        {x.in, storage::space::keys},
        arguments.empty() ? "" : arguments.front()};
      reads.push_back(&x);
      rows.push_back(x.row);
    }
  if (rows.size() < 2) // Nothing else could happen while a single row is fetched.
    return;
  batch().prefetch({rows.data(), rows.size()});
  for (std::size_t i = 0; i < reads.size(); ++i)
    reads[i]->row = rows[i];
}

std::optional<seen_record>
direct_reader::read(const parsed_command& x, const seen_records* seen, std::string& out) {
  if (x.row.from == nullptr || (seen != nullptr && !shards_.find(x.in)->is_member))
    return std::nullopt;
  const auto& port = shared_.settings.port;
  auto terms = storage::read_terms{port.reads};
  if (seen != nullptr)
    terms = {
      storage::read_level::slave, map_.needed_of(x.shard, seen->of(x.shard)),
      port.read_lag_max};
  const auto at = read_with(terms, x, out);
  if (!at)
    return std::nullopt;
  ++read_count_;
  return seen_record{x.shard, *at};
}

std::optional<storage::position> direct_reader::read_with(
  const storage::read_terms& terms, const parsed_command& x, std::string& out) {
  auto rows = storage::direct_rows{batch(), x.row, terms};
  if (!rows.is_open())
    return read_at_slave(terms, x, out);
  if (shared_.environment.evaluator->concerns_waiters(x.what))
    return std::nullopt;
  const auto size_before = out.size();
  if (!shared_.environment.evaluator->answer(x.what, x.in, rows, wall_ms_, out))
    return std::nullopt;
  const auto at = rows.finish();
  if (!at)
    out.resize(size_before);
  return at;
}

std::optional<storage::position> direct_reader::read_at_slave(
  const storage::read_terms& terms, const parsed_command& x, std::string& out) const {
  if (!storage::is_for_slaves(terms.level) || !x.row.from->lives_on(loop_))
    return std::nullopt;
  // A slave limits the time of each read, not that of a pipeline. So the replica gets the rest.
  if (read_count_ > 0 && watch_(began_) > std::chrono::milliseconds{10})
    return std::nullopt;
  const auto query = [&](const storage::row_view& rows) {
    return shared_.environment.evaluator->query(x.what, x.in, rows, wall_ms_);
  };
  // By reference, because a copy of `query` would allocate memory for each read.
  const auto found = x.row.from->read(x.in, terms, std::cref(query));
  if (!found)
    return std::nullopt;
  out += found->reply;
  return found->at;
}

} // namespace troupe::router::redis
