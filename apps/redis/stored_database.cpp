#include "apps/redis/stored_database.hpp"

#include "storage/model/row_iterator.hpp"

#include <string>
#include <utility>
#include <vector>

namespace troupe::apps::redis {

namespace {

/// Reads in pages, because `each` may use the view, which the visitor of a scan must not.
/// @param end empty: behind all keys
error visit_stored_rows(
  const stored_database& x, std::string from, std::string_view end,
  const stored_database::key_visitor& each) {
  constexpr auto page_bytes_max = std::size_t{1} << 20;
  auto page = std::vector<std::pair<std::string, storage::row>>{};
  for (;; page.clear()) {
    auto bytes = std::size_t{0};
    x.stored->scan(x.in, from, [&](std::string_view key, const storage::row& value) {
      if (!end.empty() && key >= end)
        return false;
      page.emplace_back(key, value);
      bytes += sizeof(page.back()) + key.size() + value.bytes.size();
      return bytes < page_bytes_max;
    });
    for (const auto& row : page)
      if (auto why = each(row.first, storage::ref_to(row.second)))
        return why;
    if (bytes < page_bytes_max)
      return {};
    from = page.back().first + '\0';
  }
}

} // namespace

error stored_database::for_each_key(const key_visitor& each) const {
  auto now = rows();
  const auto prefix = std::string{id == 0 ? "" : now.in_one_slot().row_of("")};
  const auto pass = [&](std::string_view row, const storage::row_ref& value) {
    const auto key = row.substr(prefix.size());
    const auto is_hidden
      = now.has_expired(value.expire_at_ms) || router::redis::is_staging_key(key);
    return is_hidden ? error{} : each(key, value);
  };
  if (id != 0 || router::redis::database_in(in) == 0)
    return visit_stored_rows(*this, prefix, storage::key_behind(prefix), pass);
  // The keys of the spread database lie before and behind the rows of the other one.
  if (auto why = visit_stored_rows(*this, "", router::redis::database_row_prefix, pass))
    return why;
  return visit_stored_rows(
    *this, storage::key_behind(router::redis::database_row_prefix), "", pass);
}

} // namespace troupe::apps::redis
