/// The storage interfaces that a node implements for troupe/table.hpp and for entities (persistent
/// service objects, one per key; troupe/entity.hpp). Not for apps.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <troupe/later.hpp>
#include <troupe/page.hpp>
#include <troupe/result.hpp>
#include <troupe/stored_type.hpp>

namespace troupe::detail {

struct row_bytes {
  std::string bytes;
  std::uint64_t version = 0; ///< Differs after each write.
};
using found_row = outcome<std::optional<row_bytes>>;

struct row_change {
  std::optional<std::string> bytes; ///< None: the row is deleted.
  bool always = true;               ///< Write without a condition.
  /// Unless `always`, the version that the row must have. None: the row must not exist.
  std::optional<std::uint64_t> version;
};

/// How recent a read must be. It sees all complete writes (`latest`), what this node has seen
/// (`own`), that and all writes older than `age_max` (`limited`), or any committed state.
struct row_recency {
  enum class kind : std::uint8_t { latest, own, limited, any };

  kind what = kind::latest;
  std::chrono::milliseconds age_max{}; ///< Applies only to `limited`.
};

/// Reads and writes the shared tables. `put` yields false if its condition does not hold.
class row_access {
public:
  virtual void get(
    const std::string& table, const std::string& key, row_recency how_recent,
    std::function<void(found_row)> done)
    = 0;
  virtual void put(
    const std::string& table, const std::string& key, row_change what,
    std::function<void(outcome<bool>)> done)
    = 0;
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep `done`.
  virtual void list(const std::string& table, const page_request&, page_receiver done) {
    done(fail(code::internal, "the table '" + table + "' cannot be listed here"));
  }

protected:
  ~row_access() = default;
};

/// The state of an entity in memory.
class entity_state {
public:
  /// Parses the stored state. Returns false if the bytes are invalid.
  [[nodiscard]] virtual bool read(const std::string& bytes) = 0;
  /// Returns the state if it was changed since the last call.
  [[nodiscard]] virtual std::optional<std::string> take_change() = 0;

protected:
  ~entity_state() = default;
};

/// The storage of one entity: its state, its own rows, its timers and deferred calls.
class entity_access {
public:
  virtual void keep(entity_state& x) = 0; ///< Registers the state to load and save.
  virtual void get(
    const std::string& row, std::function<void(outcome<std::optional<std::string>>)> done)
    = 0;
  virtual void put(const std::string& row, std::optional<std::string> bytes) = 0;
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep `done`.
  virtual void list(const std::string& name, const page_request&, page_receiver done) {
    done(fail(code::internal, "the rows '" + name + "' cannot be listed here"));
  }

  /// Defers the call with the number `call` until the entity's changes are stored.
  virtual void later(std::uint64_t call, const later_options& options) = 0;

  [[nodiscard]] virtual const std::string& key() const = 0;
  virtual void erase() = 0; ///< Deletes state, rows and timers when the method ends.
  virtual void cancel_timer(const std::string& name) = 0;
  /// Erases the entity at `when`. None cancels the expiry.
  virtual void set_expiry(const std::optional<job_time>& when) = 0;

  /// Stores an event for its subscribers. `type` is the name of its message.
  virtual void publish(const std::string& type, std::string content) = 0;

protected:
  ~entity_access() = default;
};

/// The failure for a row that does not parse as the Protobuf message `type`.
[[nodiscard]] inline failure wrong_type(const std::string& row, const std::string& type) {
  return fail(
    code::internal, "the row '" + row + "' is no " + type
                      + "; a newer version of the app may have written it");
}

/// Lists the rows or the table with this name, and parses each row.
template <class Row, class Access>
[[nodiscard]] result<page<listed<Row>>>
list_as(Access& from, const std::string& name, const page_request& which) {
  auto to = std::make_shared<delivery<page<listed<Row>>>>();
  from.list(name, which, [to, name](found_page x) {
    if (!x)
      return to->deliver(x.why());
    auto parsed = page<listed<Row>>{{}, std::move(x->next)};
    for (const auto& each : x->items) {
      auto& item = parsed.items.emplace_back();
      item.key = each.key;
      if (!as_message(item.value).ParseFromString(each.value))
        return to->deliver(
          wrong_type(name + "/" + each.key, as_message(item.value).GetTypeName()));
    }
    to->deliver(std::move(parsed));
  });
  return result<page<listed<Row>>>{to};
}

} // namespace troupe::detail
