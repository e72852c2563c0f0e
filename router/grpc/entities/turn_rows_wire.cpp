#include "router/grpc/entities/turn_rows_wire.hpp"

#include "actors/base/text.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/entities/entity_store.hpp"
#include "router/actors/listing/app_listings.hpp"
#include "router/data/messages.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto needed_rows_max = std::size_t{1'000};
constexpr auto turn_pages_max = 32;

// Limits by how much large rows can exceed `turn_bytes_max`.
constexpr auto rows_per_read = std::size_t{32};

/// An entity in C++ can name a row with any bytes, but servers cannot parse such a `string`.
bool is_sendable_name(std::string_view x) {
  while (!x.empty() && utf8_size(x) > 0)
    x.remove_prefix(utf8_size(x));
  return x.empty();
}

} // namespace

void turn_rows::need(const std::string& row) {
  if (needed_.insert(row).second)
    unread_rows_.push_back(row);
}

error turn_rows::ask(const code_v1::Effects& x) {
  if (loaded_.pages_size() + x.listings_size() > turn_pages_max)
    return fail(
      ec::malformed, fmt::format("a turn can have at most {} listings", turn_pages_max));
  for (const auto& row : x.needs()) {
    need(row);
    if (needed_.size() > needed_rows_max)
      return fail(
        ec::malformed, fmt::format("a turn can need at most {} rows", needed_rows_max));
  }
  unread_pages_.assign(x.listings().begin(), x.listings().end());
  if (!has_unread())
    return fail(
      ec::malformed,
      fmt::format(
        "they need the row {}, which the turn has; a row without a value does not exist",
        quoted_start(x.needs(0))));
  return {};
}

void turn_rows::read_next(const source& from, continuation done) {
  if (unread_rows_.empty())
    read_page(from, std::move(done));
  else
    read_rows(from, std::move(done));
}

void turn_rows::read_rows(const source& from, continuation done) {
  auto keys = std::vector<std::string>{};
  auto unknown = std::vector<code_v1::Row*>{};
  for (std::size_t i = 0; i < rows_per_read && !unread_rows_.empty(); ++i) {
    auto& row = *loaded_.add_rows();
    row.set_name(std::move(unread_rows_.front()));
    unread_rows_.pop_front();
    const auto* unsaved = from.in.changed_row(row.name());
    if (unsaved == nullptr) {
      keys.push_back(row_key(from.in.name(), row.name()));
      unknown.push_back(&row);
    } else if (*unsaved) {
      row.set_value(**unsaved);
    }
  }
  if (keys.empty())
    return done({});
  from.runtime.read(
    fetch_request(from.in, std::move(keys), false, from.deadline - from.runtime.now()),
    [done = std::move(done), unknown](const expected<data_reply>& x) {
      if (!x)
        return done(x.error());
      auto rows = storage::decode_rows(x->reply);
      if (!rows)
        return done(rows.error());
      for (std::size_t i = 0; i < std::min(unknown.size(), rows->size()); ++i)
        if (auto& found = (*rows)[i])
          unknown[i]->set_value(std::move(found->bytes));
      done({});
    });
}

void turn_rows::read_page(const source& from, continuation done) {
  const auto which = std::move(unread_pages_.front());
  unread_pages_.pop_front();
  auto listing = rows_listing(from.in.name(), {}, which.prefix());
  listing.rows.cursor = which.cursor();
  if (which.count() > 0)
    listing.rows.count_max = which.count();
  auto unsaved = std::map<std::string, std::optional<std::string>>{};
  from.in.add_changed_rows(unsaved);
  for (auto& [row, value] : unsaved)
    listing.rows.unsaved.emplace(row_key(from.in.name(), row), std::move(value));
  auto& runtime = from.runtime;
  list_rows(
    std::move(listing.rows),
    {std::bind_front(&service_runtime::read, &runtime),
     [&runtime] { return runtime.now(); }, from.deadline},
    [this, done = std::move(done), subject = from.subject,
     skipped = listing.skipped_bytes](expected<listed_page> found) {
      if (!found)
        return done(found.error());
      auto& page = *loaded_.add_pages();
      page.set_next(found->next);
      for (auto& x : found->rows) {
        auto& row = *page.add_rows();
        row.set_name(x.at.key.substr(skipped));
        if (!is_sendable_name(row.name()))
          return done(
            fail(ec::wrong_state, subject + " lists a row whose name is not UTF-8"));
        row.set_value(std::move(x.value.bytes));
      }
      done({});
    });
}

} // namespace troupe::router::grpc
