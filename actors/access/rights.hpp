/// Access control lists: what each user or program may do with data, services and the cluster.
///
/// The role of an access key (a login secret) is the upper bound of its permissions; rights narrow
/// them. The catalog (the cluster's metadata shard) stores the rights as text, one line per name:
///
///     ann operate=* read=*
///     shop call=mall.* read=cart:*,order:* write=cart:*
///     *@login call=mall.Cart
///     group:staff@login read=order:*
///
/// `*` matches any text. Only one line applies to a name: the exact match, or else the longest
/// matching pattern. A key without a line has all rights of its role. A user who logs in with a
/// token (`user@issuer`) and has no line has no rights. The lines of that user's groups add rights,
/// unless a line has the user's exact name.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/error.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

enum class right : std::uint8_t {
  read,    ///< Read data. The patterns match data keys.
  write,   ///< Write data. The patterns match data keys.
  call,    ///< Call services, written `group/interface:version`.
  operate, ///< Call admin methods that change the cluster, named as in the log.
  provide, ///< Offer services from a server outside of the cluster.
};

inline constexpr auto all_rights
  = {right::read, right::write, right::call, right::operate, right::provide};

[[nodiscard]] std::string_view to_string(right x);

/// The patterns granted for each right. `cover` tests whether one of them matches `what`.
class granted_rights {
public:
  void grant(right x, std::vector<std::string> patterns); ///< Replaces earlier patterns.
  [[nodiscard]] bool cover(right x, std::string_view what) const;
  [[nodiscard]] const std::vector<std::string>& patterns(right x) const {
    return patterns_.at(static_cast<std::size_t>(x));
  }

private:
  std::array<std::vector<std::string>, all_rights.size()> patterns_;
};

/// The rights of one client. Null means all rights of its role.
using rights_ptr = std::shared_ptr<const granted_rights>;

[[nodiscard]] inline bool permits(const rights_ptr& by, right x, std::string_view what) {
  return !by || by->cover(x, what);
}

/// A client that has proven who it is.
struct client_identity {
  key_role role = key_role::none;
  std::string name{}; ///< Empty: keys are not in use, or the key is that of the nodes.
  rights_ptr rights{};
};

/// The parsed form of the text above.
class rights_list {
public:
  /// The name under which the catalog stores the text.
  static constexpr auto document = std::string_view{"rights"};

  /// Fails with ec::invalid_argument, naming the line. Rights that this program does not know
  /// permit nothing.
  [[nodiscard]] static expected<rights_list> parse(std::string_view text);

  [[nodiscard]] std::string text() const;

  /// Replaces one right of `name`, given as `right=pattern,pattern`. Fails with
  /// ec::invalid_argument.
  [[nodiscard]] error set(const std::string& name, std::string_view assignment);

  /// Removes the line of a name. Fails with ec::not_found.
  [[nodiscard]] error unset(const std::string& name);

  /// Returns the rights of `name`. `groups` come from the user's token: "staff@login".
  /// @pre `name` is not empty.
  [[nodiscard]] rights_ptr
  of(std::string_view name, const std::vector<std::string>& groups = {}) const;

private:
  struct granted_line {
    std::map<std::string, std::string> values; // By the name of the right.
    rights_ptr rights;
  };

  std::map<std::string, granted_line, std::less<>> lines_; // By the pattern for names.
};

/// The rights that apply on this node at the moment. Thread-safe.
class rights_store {
public:
  void replace(rights_list x);

  /// Like `rights_list::of`. Returns null for an empty name: the nodes' own key permits everything.
  [[nodiscard]] rights_ptr
  of(std::string_view name, const std::vector<std::string>& groups = {}) const;

  /// Grows with each change.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_; // Guards the list.
  rights_list list_;
  std::atomic<std::uint64_t> version_ = 0;
};

} // namespace troupe::actors
