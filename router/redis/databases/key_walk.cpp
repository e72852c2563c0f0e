#include "router/redis/databases/key_walk.hpp"

#include "router/redis/commands/database_commands.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/read_reply.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>

namespace troupe::router::redis {

namespace {

constexpr auto walked_parts_max = std::size_t{16};

error malformed_keys_reply() {
  return fail(ec::malformed, "the reply of a shard is malformed");
}

/// Returns none unless the reply is an array whose elements are all a `T`.
template <class T>
std::optional<std::vector<T>> read_array_of(std::string_view reply) {
  auto value = read_reply(reply);
  auto* elements = value ? std::get_if<resp_array>(&*value) : nullptr;
  if (elements == nullptr)
    return std::nullopt;
  auto result = std::vector<T>{};
  for (auto& x : *elements) {
    if (!std::holds_alternative<T>(x))
      return std::nullopt;
    result.push_back(std::get<T>(std::move(x)));
  }
  return result;
}

class key_walker : public std::enable_shared_from_this<key_walker> {
public:
  key_walker(const keyspace& in, std::string pattern, batch_visitor visit, walk_done done)
      : in_{in}, pattern_{std::move(pattern)},
        spread_{in.slots, literal_prefix_of(pattern_)}, visit_{std::move(visit)},
        done_{std::move(done)} {}

  void step() {
    if (in_.place.home ? !cursor_ : !spread_.next())
      return done_({});
    in_.ask(
      requests(),
      [self = shared_from_this()](const expected<std::vector<std::string>>& x) {
        auto keys = x ? self->keys_in(*x) : x.error();
        if (keys)
          self->visit_(std::move(*keys), [self] { self->step(); });
        else
          self->done_(keys.error());
      });
  }

private:
  std::vector<shard_request> requests() {
    if (!in_.place.home)
      return spread_.requests(walked_parts_max, storage::scan_rows_max);
    const auto cursor = std::to_string(*cursor_);
    const auto count = std::to_string(scan_count_max);
    const auto arguments
      = std::array<std::string_view, 5>{cursor, "match", pattern_, "count", count};
    return {{*in_.place.home, database_command(scan_id, in_.place.terms, arguments)}};
  }

  expected<std::vector<spread_key>> keys_in(const std::vector<std::string>& replies) {
    if (!in_.place.home) {
      if (auto why = spread_.take(replies))
        return why;
      return spread_.take_all();
    }
    auto part = read_scan_reply(replies.front());
    if (!part)
      return std::move(part.error());
    cursor_ = part->cursor == 0 ? std::nullopt : std::optional{part->cursor};
    auto result = std::vector<spread_key>{};
    for (auto& x : part->keys)
      result.push_back({{*in_.place.home, std::move(x)}});
    return result;
  }

  keyspace in_;
  std::string pattern_;
  spread_scan spread_;
  std::optional<std::uint64_t> cursor_ = 0; // In one slot. None: the walk has ended.
  batch_visitor visit_;
  walk_done done_;
};

expected<database_size>
read_size_reply(const expected<std::vector<std::string>>& replies) {
  if (!replies)
    return replies.error();
  const auto counts = read_array_of<std::int64_t>(replies->front());
  if (!counts || counts->size() < 3)
    return malformed_keys_reply();
  const auto count
    = [&](std::size_t i) { return static_cast<std::uint64_t>((*counts)[i]); };
  return database_size{count(0), count(1), count(2)};
}

} // namespace

void walk_keys(
  const keyspace& in, std::string pattern, batch_visitor visit, walk_done done) {
  std::make_shared<key_walker>(in, std::move(pattern), std::move(visit), std::move(done))
    ->step();
}

void count_keys(
  const keyspace& in, const actors::rights_ptr& rights,
  std::function<void(expected<database_size>)> done) {
  if (in.place.home && covers_all_keys(rights, actors::right::read))
    return in.ask(
      {{*in.place.home, database_command(database_size_id, in.place.terms)}},
      [done = std::move(done)](const expected<std::vector<std::string>>& x) {
        done(read_size_reply(x));
      });
  const auto sum = std::make_shared<database_size>();
  walk_keys(
    in, "*",
    [sum,
     rights](const std::vector<spread_key>& keys, const std::function<void()>& go_on) {
      for (const auto& x : keys)
        if (actors::permits(rights, actors::right::read, x.at.key)) {
          ++sum->keys;
          sum->expiring += x.expires ? 1 : 0;
        }
      go_on();
    },
    [sum, done = std::move(done)](const error& why) {
      done(why ? expected<database_size>{why} : expected<database_size>{*sum});
    });
}

std::string literal_prefix_of(std::string_view pattern) {
  constexpr auto prefix_bytes_max = std::size_t{1'024}; // Each request has it.
  return std::string{
    pattern.substr(0, std::min(pattern.find_first_of("*?[\\"), prefix_bytes_max))};
}

expected<scanned_keys> read_scan_reply(std::string_view reply) {
  // *2, $size and the cursor are a line each.
  auto lines = std::array<std::string_view, 3>{};
  for (auto& line : lines) {
    line = reply.substr(0, reply.find("\r\n"));
    reply.remove_prefix(std::min(reply.size(), line.size() + 2));
  }
  const auto cursor = parse_integer(lines[2]);
  auto keys = read_array_of<std::string>(reply);
  if (!cursor || !keys)
    return malformed_keys_reply();
  return scanned_keys{static_cast<std::uint64_t>(*cursor), std::move(*keys)};
}

} // namespace troupe::router::redis
