/// The checks of the shop, and the books of its bank, which are outside of the cluster and survive
/// all faults. The methods and the clients report here. Violations go to the witness. Does no I/O.
#pragma once

#include "apps/ledger/witness.hpp"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <ledger_shop.pb.h>

namespace troupe::ledger::shop {

using v1::Ending;
using v1::OrderLog;
using v1::Plan;
using v1::Receipt;

/// A flow reserves both.
inline constexpr auto items = std::array{"left", "right"};

inline constexpr auto declined_code = "declined";
inline constexpr auto sold_out_code = "sold_out";
inline constexpr auto compensated_code = "compensated"; ///< A flow fails with this.

/// All that is known about an order outside of the cluster.
struct order_record {
  Plan plan;

  bool is_approved = false;       ///< A client has tried that.
  bool is_approved_early = false; ///< Acknowledged before the start.
  bool is_cancelled = false;      ///< A client has tried that.
  bool is_dropped = false;        ///< The operator has tried to drop its charge.
  bool is_retried_late = false;   ///< The same, to retry it after its failure method.
  std::optional<Ending> result{}; ///< What a client has got.

  std::string message_id{}; ///< Of its charge, or of its message to the stock.
  bool is_charged = false;
  bool is_refunded = false;
  bool has_ended = false; ///< The code has run, but its turn may still be discarded.
};

class audit {
public:
  /// @pre `on` outlives the nodes.
  explicit audit(lab::stage* on = nullptr) : seen{on}, on_{on} {}

  /// The result stays valid.
  order_record& add(Plan x);
  [[nodiscard]] order_record& of(const std::string& order) { return orders_.at(order); }
  [[nodiscard]] std::map<std::string, order_record>& orders() { return orders_; }

  /// A method has done `what` for the order. The first time is progress, until `lasting` from now.
  void ran(const Plan& x, std::string_view what, duration lasting = {});
  [[nodiscard]] duration last_progress() const { return last_progress_; }

  /// An attempt of the order's charge, or of its message to the stock, has arrived.
  void attempted(const Plan& x, const std::string& message_id);
  void answered(const Plan& x, const Ending& result);
  void violated(const Plan& x, std::string_view what);

  struct final_state {
    std::map<std::string, OrderLog> logs{};
    std::map<std::string, v1::Reservations> stock{};
  };

  /// Returns the first violation, or an empty text. Demands that all orders have ended.
  [[nodiscard]] std::string judge(const final_state& x) const;

  witness seen;

private:
  [[nodiscard]] std::string
  flaw_of(const order_record& x, const final_state& state) const;
  [[nodiscard]] bool has_reason(const order_record& x, const Ending& failure) const;

  lab::stage* on_;
  std::map<std::string, order_record> orders_;
  std::map<std::string, std::string> orders_by_message_;
  std::set<std::string> done_; // The texts of `ran`.
  duration last_progress_{};
};

} // namespace troupe::ledger::shop
