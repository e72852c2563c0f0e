/// The in-memory data of the built-in ZooKeeper: znodes, sessions, and changes to them. The leader
/// and all followers apply the same transactions, and so have equal trees.
#pragma once

#include "router/zookeeper/protocol/jute.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace troupe::zookeeper {

/// The memory overhead that is charged for a znode or a watch, beside its path and data.
inline constexpr auto entry_bytes = std::size_t{256};

struct znode {
  std::int64_t czxid = 0; ///< The transaction that has created it.
  std::int64_t mzxid = 0; ///< The last one that has set its data.
  std::int64_t pzxid = 0; ///< The last one that has changed its list of children.
  std::int64_t created_ms = 0;
  std::int64_t modified_ms = 0;
  std::int32_t version = 0;
  std::int32_t sequence = 0; ///< How many children were ever created.
  std::int64_t owner = 0;    ///< The session of an ephemeral znode.
  bool is_container = false; ///< It is deleted after its last child is gone.
  nullable_bytes data = std::string{};
  std::set<std::string_view> children{}; ///< Names, which refer to the keys of the tree.

  friend bool operator==(const znode&, const znode&) = default;
};

/// Writes ZooKeeper's record Stat.
void write_stat(const znode& x, jute_writer& out);

/// Adds one. Counters overflow as in Java.
[[nodiscard]] inline std::int32_t successor(std::int32_t x) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(x) + 1);
}

struct session {
  std::int32_t timeout_ms = 0;
  std::string password;
  std::string client; ///< The address from which it was opened.

  friend bool operator==(const session&, const session&) = default;
};

enum class change_kind : std::int32_t {
  create = 1,
  create_container,
  remove,
  set_data,
  open_session,
  close_session
};

/// One already validated step of a transaction.
struct change {
  change_kind kind = change_kind::create;
  std::string path{};          ///< `open_session` has the client here.
  nullable_bytes data{};       ///< `open_session` has the password here.
  std::int64_t session = 0;    ///< The session to open or close, or an ephemeral's owner.
  std::int32_t timeout_ms = 0; ///< For `open_session`.
};

class znode_tree {
public:
  using znode_map = std::map<std::string, znode, std::less<>>;

  /// Has the root and /zookeeper with its children.
  znode_tree();

  // A copy would refer to the keys of the original.
  znode_tree(znode_tree&&) = default;
  znode_tree& operator=(znode_tree&&) = default;

  /// Applies one change of a transaction; set `zxid` first. False if it does not fit the tree.
  [[nodiscard]] bool apply(const change& x, std::int64_t wall_ms);

  /// These rebuild the tree from stored rows, and repair what a restored backup left inconsistent.
  /// @pre the path is valid, and the stat of its parent does not come later.
  void load_stat(std::string_view path, znode x);
  void load_data(std::string_view path, nullable_bytes x);
  void load_session(std::int64_t id, session x);

  [[nodiscard]] const znode* find(std::string_view path) const;

  /// Visits the znodes that match a path with `*` for whole segments, while `visit` returns true.
  void match(
    std::string_view pattern,
    const std::function<bool(const std::string&, const znode&)>& visit) const;

  [[nodiscard]] const znode_map& znodes() const { return znodes_; }
  [[nodiscard]] const std::map<std::int64_t, session>& sessions() const {
    return sessions_;
  }

  /// Paths by owner. Those of a closed session stay until the leader has removed them.
  [[nodiscard]] const std::map<std::int64_t, std::set<std::string_view>>&
  ephemerals() const {
    return ephemerals_;
  }

  [[nodiscard]] std::size_t bytes() const { return bytes_; } ///< Memory of all znodes.

  std::int64_t zxid = 0;          ///< The id of the last transaction.
  std::int64_t restored_zxid = 0; ///< The last restore, which may change any znode.

private:
  znode_map::value_type& find_or_add(std::string_view path);
  void disown(std::string_view path, znode& x);
  void link(const znode_map::value_type& x);
  bool create(const change& x, std::int64_t wall_ms);
  bool remove(std::string_view path);
  znode& parent(std::string_view path);

  znode_map znodes_;
  std::map<std::int64_t, session> sessions_;
  std::map<std::int64_t, std::set<std::string_view>> ephemerals_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::zookeeper
