/// The example app, a flash-sale shop: registers its RPC services, and holds their shared helpers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/app.hpp>

namespace shop {

void serve_accounts(troupe::app& to); ///< Adds the service for customer accounts.
void serve_items(troupe::app& to);    ///< Adds the stock and orders of each item.
void serve_office(troupe::app& to);   ///< Adds the owner's side: item list, sale times.
void serve_web(troupe::app& to);      ///< Adds the HTTP API, which calls the others.

inline void serve_all(troupe::app& to) {
  serve_accounts(to);
  serve_items(to);
  serve_office(to);
  serve_web(to);
}

/// Returns the version of this program, which the shop's web page shows.
[[nodiscard]] std::string version();

/// The row with the times and the items of the sale.
inline constexpr auto sale_table = "shop.sale";
inline constexpr auto sale_key = "sale";

/// Options for calls that use stored data: the deadline outlasts a failover of the storage.
inline const auto patiently = troupe::call_options{.deadline = std::chrono::seconds{5}};

[[nodiscard]] inline std::int64_t ms_of(std::chrono::system_clock::time_point x) {
  return std::chrono::floor<std::chrono::milliseconds>(x.time_since_epoch()).count();
}

[[nodiscard]] inline troupe::failure wrong(std::string why) {
  return troupe::fail(troupe::code::invalid_argument, std::move(why));
}

[[nodiscard]] inline bool is_item_id(std::string_view x) {
  return !x.empty() && x.size() <= 32 && std::ranges::all_of(x, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  });
}

} // namespace shop
