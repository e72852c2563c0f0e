/// A replicated key-value table of Protobuf messages, which all services of a cluster share.
///
///     troupe::table<shop::Visitor> visitors_{*this, "visitor"}; // A member of the service.
///
///     auto found = co_await visitors_.get(key);                 // None, or value and version.
///     co_await visitors_.put(key, row, troupe::if_absent);
///     auto count = co_await visitors_.update(key, [](shop::Visitor& x) {
///       x.set_count(x.count() + 1);
///       return x.count();
///     });
///
/// A write is complete when a majority of the shard's replicas has it on disk. A read sees all
/// writes that were complete before it, unless it asks for less (`recency`). All nodes see the
/// same rows, and so do all services that use the same name. Redis clients do not see them.
///
/// Everything here fails with `code::deadline_exceeded`, `code::unreachable` or `code::busy`
/// if the shard does not answer in the time of the call that is being answered.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <troupe/service.hpp>

namespace troupe {

/// A row that was read.
template <class Row>
struct stored {
  Row value;                 ///< The stored message.
  std::uint64_t version = 0; ///< Differs after each write.
};

/// A condition of a write. Use `if_absent` or `if_version` to get one.
class write_condition {
public:
  constexpr write_condition() = default; ///< Always holds.
  /// Holds if the row has this version. Without a version, it holds if the row does not exist.
  constexpr explicit write_condition(std::optional<std::uint64_t> version)
      : holds_always_{false}, version_{version} {}

  /// Returns true if the write has no condition.
  [[nodiscard]] constexpr bool holds_always() const { return holds_always_; }
  /// The version that the row must have, or none if the row must not exist.
  [[nodiscard]] constexpr std::optional<std::uint64_t> version() const {
    return version_;
  }

private:
  bool holds_always_ = true;
  std::optional<std::uint64_t> version_;
};

/// There must be no row with this key.
inline constexpr auto if_absent = write_condition{std::nullopt};

/// The row must not have changed since it was read with this version.
[[nodiscard]] constexpr write_condition if_version(std::uint64_t version) {
  return write_condition{version};
}

/// How recent the answer to a read must be. The master of the shard answers reads of
/// `latest`. All other reads can be answered by any replica, which is often on the same node,
/// and also while the shard has no master.
using recency = detail::row_recency;

/// The read sees every write that was complete before it.
inline constexpr auto latest = recency{};

/// The read sees everything that services on this node have written or read before.
inline constexpr auto own_writes = recency{recency::kind::own, {}};

/// Like `own_writes`, plus every write that was complete for longer than `age`. Clocks need not
/// agree. Below half a second, the master answers most reads.
[[nodiscard]] constexpr recency max_age(std::chrono::milliseconds age) {
  return {recency::kind::limited, age};
}

/// The read sees only complete writes, but may miss recent ones.
inline constexpr auto any_age = recency{recency::kind::any, {}};

namespace detail {

template <class Change, class Row>
concept change_without_result
  = std::invocable<Change, Row&> && std::is_void_v<std::invoke_result_t<Change&, Row&>>;

} // namespace detail

/// A table whose rows are Protobuf messages of type `Row`. Declare it as a member of a service.
template <class Row>
class table {
public:
  /// `name` identifies the table in the cluster. It consists of letters, digits, '_', '-' and '.'.
  table(service& owner, std::string name)
      : rows_{detail::host_of(owner).rows()}, name_{std::move(name)} {
    detail::declare_stored<Row>(detail::stored_in::table, name_);
  }

  /// Returns the row with this key and its version, or none if there is no such row.
  [[nodiscard]] result<std::optional<stored<Row>>>
  get(const std::string& key, recency how_recent = latest) const {
    using found = std::optional<stored<Row>>;
    auto to = std::make_shared<detail::delivery<found>>();
    rows_.get(
      name_, key, how_recent, [to, what = name_ + "/" + key](const detail::found_row& x) {
        if (!x)
          to->deliver(x.why());
        else if (!*x)
          to->deliver(found{});
        else if (auto row = Row{}; detail::as_message(row).ParseFromString((*x)->bytes))
          to->deliver(found{{std::move(row), (*x)->version}});
        else
          to->deliver(detail::wrong_type(what, detail::as_message(row).GetTypeName()));
      });
    return result<found>{to};
  }

  /// Returns an unordered page of the rows whose keys begin with `prefix`. `cursor` is the previous
  /// page's `next`. A page may have fewer than `count_max` rows although more follow.
  [[nodiscard]] result<page<listed<Row>>> list(
    std::string_view prefix = {}, std::string_view cursor = {},
    std::size_t count_max = usual_page_size) const {
    return detail::list_as<Row>(
      rows_, name_, {std::string{prefix}, std::string{cursor}, count_max});
  }

  /// Writes the row if `when` holds. Returns false, and changes nothing, otherwise.
  result<bool> put(const std::string& key, const Row& row, write_condition when = {}) {
    return write(key, detail::as_message(row).SerializeAsString(), when);
  }
  /// Deletes the row if `when` holds. Returns whether `when` held, not whether there was a row.
  result<bool> erase(const std::string& key, write_condition when = {}) {
    return write(key, std::nullopt, when);
  }

  /// Reads the row, applies `change`, and writes it back. Retries after a concurrent write, so
  /// `change` may run several times. A missing row starts as `Row{}`. Returns `change`'s result.
  template <std::invocable<Row&> Change>
  result<std::invoke_result_t<Change&, Row&>> update(std::string key, Change change) {
    for (;;) {
      auto found = co_await get(key);
      auto row = found ? std::move(found->value) : Row{};
      auto changed = change(row);
      const auto when = found ? if_version(found->version) : if_absent;
      const auto done = co_await put(key, row, when);
      if (done)
        co_return changed;
    }
  }

  /// The same for a `change` that returns nothing.
  template <detail::change_without_result<Row> Change>
  result<void> update(std::string key, Change change) {
    const auto with_result = [&change](Row& x) {
      change(x);
      return true;
    };
    co_await update(key, with_result);
  }

private:
  result<bool>
  write(const std::string& key, std::optional<std::string> bytes, write_condition when) {
    auto to = std::make_shared<detail::delivery<bool>>();
    rows_.put(
      name_, key, {std::move(bytes), when.holds_always(), when.version()},
      [to](const outcome<bool>& x) { to->deliver(x); });
    return result<bool>{to};
  }

  detail::row_access& rows_;
  std::string name_;
};

} // namespace troupe
