#include "storage/shards/row_loader_actor.hpp"

#include "storage/replica/slave_reads.hpp"

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::storage {

namespace {

/// Rows that are loaded at one time. The request is then tried again, because it may not
/// need the others.
constexpr auto load_bytes_max = std::size_t{16} << 20;

std::vector<std::optional<row>> load(const load_job& x) {
  auto result = std::vector<std::optional<row>>{};
  auto bytes = std::size_t{0};
  for (const auto& place : x.asked.rows) {
    result.push_back(x.from->get(place.in, place.key));
    bytes += result.back() ? result.back()->bytes.size() : 0;
    if (bytes >= load_bytes_max)
      break;
  }
  return result;
}

/// Ends only the replica if its store is damaged. Other errors concern all replicas.
template <class Read>
void unless_damaged(
  row_loader_actor::pointer self, const replica_actor& owner, const Read& read) {
  try {
    read();
  } catch (const unreadable_row& failure) {
    if (failure.why() != ec::corrupt)
      throw;
    self->send_exit(owner, failure.why());
  }
}

} // namespace

row_loader_actor::behavior_type
make_row_loader(row_loader_actor::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  return {
    [self](load_job& x) {
      unless_damaged(self, x.to, [&] {
        auto found = load(x);
        self->send(x.to, rows_found{std::move(x.asked), std::move(found)});
      });
    },
    [self](const read_job& x) {
      unless_damaged(self, x.to, [&] {
        self->send(
          x.to, read_answered{
                  read_as_of(x.asked, x.commands, *x.rows), x.asked.scan != nullptr});
      });
    }};
}

} // namespace troupe::storage
