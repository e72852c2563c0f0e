/// The values of the demo shop: the stock of an item, an order, and the result of a reservation.
#pragma once

#include <cstdint>
#include <string>

namespace troupe::mall {

struct stock {
  std::uint64_t left = 0;
  std::uint64_t sold = 0;

  friend bool operator==(const stock&, const stock&) = default;
};

struct order {
  std::uint32_t quantity = 0;
  std::string buyer;

  friend bool operator==(const order&, const order&) = default;
};

enum class reservation : std::uint8_t { reserved, sold_out, not_on_sale };

} // namespace troupe::mall
