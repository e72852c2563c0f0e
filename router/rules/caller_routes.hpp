/// Evaluates the routing rules of one service for one caller, and caches the results.
///
/// Most of a rule depends only on the caller and the method, and is applied once for each method.
/// Each call evaluates only conditions on request fields and attachments (call metadata), and
/// *shares* (percentages of the calls). For each combination of their results there is a *lane*, a
/// prepared list of providers (serving nodes).
///
/// Each caller owns one. Not thread-safe.
/// Cost: independent of the number of providers. Rules on fields are found by how their values
/// begin or end (`request.user=ann,vip-*,*@example.org`), and so cost nothing for other requests.
/// Only patterns such as `*x*`, networks and ranges are tried for each call. Scripts, and rules of
/// apps, run for each call and provider.
#pragma once

#include "actors/base/random.hpp"
#include "router/balance/balancer.hpp"
#include "router/rules/call_info.hpp"
#include "router/rules/choice_table.hpp"
#include "router/rules/condition.hpp"
#include "router/rules/lua_script.hpp"
#include "router/rules/prefix_index.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

/// The steps of a routing decision, as text for operators.
class explanation {
public:
  /// Appends a step. `subject` says what the step is about: "providers", "health".
  void add(std::string subject, std::string text) {
    steps_.push_back({std::move(subject), std::move(text)});
  }

  /// One line for each step, in columns.
  [[nodiscard]] std::string text() const;

private:
  struct step {
    std::string subject;
    std::string text;
  };
  std::vector<step> steps_;
};

struct lane {
  /// The providers that all rules keep; null if a rule blocks the calls.
  std::shared_ptr<const target_list> preferred;
  /// The fallback if the preferred providers fail: those that the mandatory (`force`) rules keep.
  std::shared_ptr<const target_list> allowed;
  const routing_rule* blocked_by = nullptr;
  balance_memory memory{}; ///< The balancer's state, such as a round-robin position.
};

class caller_routes {
public:
  explicit caller_routes(call_side who) : who_{std::move(who)} {}

  [[nodiscard]] const call_side& who() const { return who_; }

  struct route {
    balancer how;
    lane* where;
  };

  /// Returns the lane and balancer for `call`, valid until the next `find`. If `steps` is not null,
  /// the rules run anew and are explained there. Without `random`, rules with a share do not apply.
  [[nodiscard]] route find(
    const std::shared_ptr<const choice_table>& table, const call_info& call,
    explanation* steps, random_source* random = nullptr);

private:
  using bits = std::vector<std::uint64_t>; // [rule / 64] >> rule % 64

  // Whether a rule applies to a call depends on these terms, each on a field or an attachment.
  struct open_term {
    const condition_term* term;
    std::size_t field; // Index in `fields`.
  };

  struct open_rule {
    const routing_rule* rule;
    std::vector<open_term> terms; // Empty: applies to all calls of the method.
    /// A term that is false for the method or caller. Such rules are only kept to be explained.
    const condition_term* never;
    std::unique_ptr<lua_script> script;
  };

  // Finds the rules for which the value of a field matters.
  struct field_index {
    prefix_index begins; // By the beginnings of values.
    prefix_index ends;   // By the ends, backwards.
  };

  struct method_plan {
    balancer how = nullptr;
    std::vector<open_rule> rules;
    std::vector<condition_key> fields; // The fields that the terms use.
    bool has_scripts = false;          // Or rules of apps.
    std::map<bits, lane> lanes;        // By which rules apply.

    bits usual;                       // The rules that apply if no index finds them.
    std::vector<field_index> indexes; // One for each of `fields`.

    // Attachments that are compared with providers.
    std::vector<std::string_view> compared;
    // Numbers the values that providers have. All other values of attachments share one lane.
    std::map<std::string_view, std::uint64_t> provider_values;

    std::vector<std::size_t> shares;       // The rules that have a share.
    std::optional<std::uint64_t> position; // Drawn for the latest call; see `draw_share`.
    bool keeps_keys_together = false;      // Its balancer hashes keys.

    /// Whether all calls of the method have the same lane.
    [[nodiscard]] bool is_fixed() const {
      return fields.empty() && !has_scripts && compared.empty() && shares.empty();
    }
  };
  using plans = std::map<std::string, method_plan, std::less<>>;

  [[nodiscard]] method_plan& plan_for(std::string_view method, explanation* steps);
  [[nodiscard]] method_plan make_plan(std::string_view method, explanation* steps) const;
  static void index_rules(method_plan& plan);
  void index_attachments(method_plan& plan) const;
  [[nodiscard]] const condition_term* first_false(const open_rule& x) const;
  void try_rule(const method_plan& plan, std::size_t i);
  void evaluate(const method_plan& plan, const call_info& call);
  void run_scripts(const method_plan& plan, const call_info& call);
  void draw_share(method_plan& plan, const call_info& call, random_source* random);
  [[nodiscard]] bool applies(std::size_t rule) const;
  [[nodiscard]] std::string why_not_applied(const open_rule& x) const;
  [[nodiscard]] lane make_lane(const method_plan& plan, explanation* steps) const;

  call_side who_;
  std::shared_ptr<const choice_table> table_; // The plans are for this table.
  plans plans_;
  plans::value_type* latest_ = nullptr; // Most callers use the same method again.

  // The state of the present call. These are members, so that a call allocates nothing.
  std::vector<std::string_view> values_;
  std::string backwards_;
  bits applies_; // Followed by all else that the lane depends on.
  const attached_texts* attached_ = nullptr;
  bool has_drawn_ = false;
  const routing_rule* share_ = nullptr; // The rule to whose share the call belongs.
  std::map<const routing_rule*, expected<std::vector<bool>>> kept_by_scripts_;
};

} // namespace troupe::router
