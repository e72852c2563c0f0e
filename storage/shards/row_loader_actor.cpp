#include "storage/shards/row_loader_actor.hpp"

#include "actors/base/assert.hpp"
#include "storage/replica/slave_reads.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

namespace troupe::storage {

namespace {

/// Rows that are loaded at one time. A request is then tried again, because it may not need
/// the others.
constexpr auto load_bytes_max = std::size_t{16} << 20;

/// Reads the rows of the first loads in one call of the store, and removes these from `asked`.
rows_found load_some(const store& from, std::span<row_load>& asked) {
  auto places = std::vector<row_place>{};
  places.reserve(asked.size());
  for (const auto& x : asked)
    places.insert(places.end(), x.rows.begin(), x.rows.end());
  auto found = from.get_many(places, load_bytes_max);
  auto result = rows_found{};
  result.loads.reserve(asked.size());
  for (auto rest = std::span{found}; !rest.empty(); asked = asked.subspan(1)) {
    const auto own = rest.first(std::min(rest.size(), asked.front().rows.size()));
    result.loads.push_back(
      {std::move(asked.front()),
       {std::make_move_iterator(own.begin()), std::make_move_iterator(own.end())}});
    rest = rest.subspan(own.size());
  }
  TROUPE_ASSERT(!result.loads.empty());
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
        for (auto rest = std::span{x.asked}; !rest.empty();)
          self->send(x.to, load_some(*x.from, rest));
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
