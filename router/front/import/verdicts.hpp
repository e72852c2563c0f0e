/// The report of importing an nginx configuration into the load balancer. Each directive is not
/// needed, kept (translated exactly), differs (behaves differently) or is refused (untranslatable).
#pragma once

#include "router/front/import/syntax.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

/// In ascending severity. A more severe verdict replaces a milder one.
enum class verdict_kind : std::uint8_t { not_needed, kept, differs, refused };

[[nodiscard]] std::string_view to_string(verdict_kind x);

struct verdict {
  std::string place; ///< "nginx.conf:42"
  std::string name;  ///< The directive's name.
  verdict_kind kind{};
  std::string reason;
};

/// "nginx.conf:42: proxy_cache: differs: there is no cache"
[[nodiscard]] std::string to_string(const verdict& x);

/// Collects the verdicts. A directive can be judged for many routes; it keeps the most severe
/// verdict, with all reasons for that verdict.
class verdict_table {
public:
  void judge(const directive& x, verdict_kind kind, const std::string& reason);

  void keep(const directive& x) { judge(x, verdict_kind::kept, ""); }

  void differ(const directive& x, const std::string& how) {
    judge(x, verdict_kind::differs, how);
  }

  /// Marks `x` as untranslatable, and *closes* its location, server or upstream: it answers 503.
  void refuse(const directive& x, const std::string& why);

  /// Marks the block `x` as untranslatable, and closes `x` itself instead of the enclosing block.
  void refuse_block(const directive& x, const std::string& why);

  /// Whether `block` or a block around it is closed. Its requests must get 503.
  [[nodiscard]] bool is_closed(const directive& block) const;

  [[nodiscard]] std::size_t closed_count() const { return closed_.size(); }

  [[nodiscard]] std::vector<verdict> all() const; ///< In the order of the source.

private:
  std::map<std::size_t, verdict> verdicts_; // By the number of the directive.
  std::vector<const directive*> closed_;
};

} // namespace troupe::router::front::nginx
