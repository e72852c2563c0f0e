#include "monitor/journal/catalog_side_rows.hpp"

#include "storage/catalog/catalog.hpp"
#include "storage/model/row_fetch.hpp"

#include <utility>

namespace troupe::monitor {

namespace {

constexpr auto written = "written";
constexpr auto refused = "refused";

} // namespace

router::data_read_request
read_side_rows(std::vector<std::string> keys, duration time_left) {
  auto result = router::data_read_request{};
  result.shard = storage::catalog_shard;
  result.in = storage::catalog_slot;
  result.keys = std::move(keys);
  result.what = storage::row_fetch{storage::space::keys};
  result.time_left = time_left;
  return result;
}

expected<std::vector<std::optional<storage::row>>>
side_rows_of(const expected<router::data_reply>& x) {
  if (!x)
    return x.error();
  return storage::decode_rows(x->reply);
}

router::data_write_request
write_side_rows(std::vector<side_row> rows, std::uint64_t version, duration time_left) {
  auto what = storage::conditional_write{{}, {}, written, refused};
  auto when = storage::precondition{rows.front().key, storage::is_absent{}};
  if (version > 0)
    when.what = storage::has_version{version};
  what.when.push_back(std::move(when));
  for (auto& x : rows)
    what.effects.push_back({std::move(x.key), storage::row{0, 0, 0, std::move(x.bytes)}});
  auto result = router::data_write_request{};
  result.shard = storage::catalog_shard;
  result.in = storage::catalog_slot;
  result.what = std::move(what);
  result.time_left = time_left;
  return result;
}

error failure_of_write(const expected<router::data_reply>& x) {
  if (!x)
    return x.error();
  return x->reply == written
           ? error{}
           : fail(ec::wrong_state, "somebody else has changed it meanwhile; try again");
}

} // namespace troupe::monitor
