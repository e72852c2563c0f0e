/// Collects troupe's routing rules, shell commands and remarks while Apache Dubbo's YAML rules are
/// imported. Call `begin_file` and the `translate_*` functions for each file, then `finish`.
#pragma once

#include "router/dubbo/import/sanitize.hpp"
#include "router/dubbo/import/translate.hpp"
#include "router/dubbo/import/yaml_tree.hpp"
#include "router/rules/rule.hpp"

#include <cstddef>
#include <initializer_list>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace troupe::dubbo {

/// The order in which Dubbo's routers run, used as the priority of rules.
enum class router_rank { consumer_application, provider_application, service, tag };

/// The top-level fields of a YAML document, which apply to all of its rules.
struct document_head {
  std::string key{};                ///< The name of the service or application.
  bool is_of_application = false;   ///< `key` names an application.
  std::set<std::string> services{}; ///< Empty: those of the application are unknown.
  bool enabled = true;
  bool force = false; ///< Dubbo's `force`: apply a rule even if no provider matches.
  router_rank rank = router_rank::service;
};

class draft {
public:
  static constexpr auto results_max = std::size_t{1'000};

  explicit draft(import_hints hints) : hints_{std::move(hints)} {}

  [[nodiscard]] const import_hints& hints() const { return hints_; }
  void begin_file(const std::string& path) { path_ = printable(path); }

  /// `omit` reports something that is not translated, and `note` something that works differently.
  void omit(const yaml_value& at, const std::string& why);
  void note(const yaml_value& at, const std::string& what);

  /// Grows with each `omit`. Translators compare it to leave out a whole rule, because half of a
  /// rule would apply to other calls.
  [[nodiscard]] std::size_t omissions() const { return omissions_; }

  // Typed readers, which call `omit` for a wrong type or unknown key. A null value counts as empty.
  void expect_keys(const yaml_value& x, std::initializer_list<std::string_view> known);
  [[nodiscard]] std::string text_of(const yaml_value& x);
  [[nodiscard]] bool truth_of(const yaml_value& x, bool otherwise);
  [[nodiscard]] std::span<const yaml_value> list_of(const yaml_value& x);
  /// Reads `group/interface:version` and `interface:version:group`.
  [[nodiscard]] std::string service_of(const yaml_value& x);

  /// Adds a rule for each service of `head`. `body` has lines of TOML; if they are invalid, it
  /// calls `omit`. The rule gets `force`, whatever `head.force` is. `at` gives the line for
  /// messages.
  void add_rule(
    const yaml_value& at, const document_head& head, const std::string& body, bool force);

  /// Adds a shell command. For one setting, the last with the highest rank counts.
  void add_command(
    const yaml_value& at, const std::string& setting, const std::string& command,
    int rank);

  /// Whether an earlier rule with a traffic percentage may overlap `head` and the condition `when`.
  [[nodiscard]] bool has_shares(const document_head& head, const std::string& when) const;

  /// Whether `results_max` is exceeded. Further rules and commands are not stored.
  [[nodiscard]] bool is_full() const {
    return rules_.size() + commands_.size() > results_max;
  }

  [[nodiscard]] translation finish();

private:
  using place = std::pair<std::string, std::size_t>;

  struct placed_text {
    place at;
    std::string text;
    int rank = 0;
  };

  import_hints hints_;
  std::string path_;
  std::size_t omissions_ = 0;
  std::set<std::tuple<place, bool, std::string>> remarks_; // True: an omission.
  std::vector<router::routing_rule> rules_;
  std::map<std::string, placed_text> texts_;    // By the name of the rule.
  std::map<std::string, placed_text> commands_; // By setting.
};

/// Quotes `text` for TOML, Lua and conditions. @pre `text` has no control characters.
[[nodiscard]] std::string in_quotes(std::string_view text);

// Each translates the `conditions`, `tags` or `configs` list of a document into `out`.

/// Source: Dubbo's ConditionStateRouter and MultiDestConditionRouter.
void translate_conditions(const yaml_value& list, const document_head& head, draft& out);

/// Source: Dubbo's TagStateRouter and TagRouterRule.
void translate_tags(const yaml_value& list, const document_head& head, draft& out);

/// Source: Dubbo's ConfigParser.
void translate_configs(const yaml_value& list, const document_head& head, draft& out);

} // namespace troupe::dubbo
