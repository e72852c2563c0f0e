#include "router/backups/slot_restore.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/marks.hpp"
#include "router/actors/entities/job_receipt.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/database.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "router/zookeeper/tree/row_keys.hpp"
#include "storage/model/families.hpp"
#include "storage/model/receipt_keys.hpp"
#include "storage/shards/restore_gate.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

namespace {

using storage::family_id_bytes;
using storage::row;
using storage::space;

/// What a change takes in a record besides its key and value, roughly.
constexpr auto effect_bytes = std::size_t{32};

std::string family_id(std::uint64_t number) {
  auto result = std::string{};
  append_big_endian(result, number, family_id_bytes);
  return result;
}

bool is_entity_reply(std::string_view key) {
  const auto entity = entity_of_row(key);
  return !entity.empty() && key.substr(entity.size()).starts_with('c');
}

/// Returns the key of the job of a message: "m" name "/" due ["/" attempt]. Names may have
/// slashes.
std::string job_of(std::string_view key) {
  constexpr auto attempt_digits_max = std::size_t{10}; // A time has more.
  if (const auto last = key.rfind('/'); key.size() - last - 1 <= attempt_digits_max)
    key = key.substr(0, last);
  return job_mark + std::string{key.substr(0, key.rfind('/')).substr(1)};
}

/// Returns none if the row is no message that has an order.
std::optional<message_order> order_in_outbox(std::string_view key, const row& value) {
  const auto message = key.starts_with('e') ? decode_message(value.bytes) : std::nullopt;
  if (!message || message->order.position == 0)
    return std::nullopt;
  return order_of(*message, value.version);
}

class slot_changes {
public:
  slot_changes(const slot_restore& what, const restore_writer& write)
      : what_{&what}, write_{&write} {}

  expected<std::size_t> run() {
    if (auto why = check_format())
      return why;
    has_database_ = backup_has_database();
    number_families();
    end_families();
    number_messages();
    if (has_database_)
      delete_leftovers(space::keys);
    for (const auto in : {space::app, space::outbox})
      delete_leftovers(in);
    for (const auto in : {space::keys, space::app, space::outbox, space::fields})
      copy_rows(in);
    flush();
    return why_ ? expected<std::size_t>{why_} : row_count_;
  }

private:
  template <class Visit>
  void scan(const storage::row_view& rows, space in, const Visit& visit) {
    rows.scan({what_->in, in}, {}, [&](std::string_view key, const row& value) {
      visit(key, value);
      return !why_;
    });
  }

  [[nodiscard]] bool is_in_backup(space in, std::string_view key) const {
    return what_->backup->get({what_->in, in}, key).has_value();
  }

  [[nodiscard]] std::optional<row> last_family_of(const storage::row_view& rows) const {
    return rows.get({what_->in, space::fields}, storage::last_family_key);
  }

  [[nodiscard]] error check_format() {
    auto result = error{};
    if (what_->format < redis::collections_format)
      scan(*what_->backup, space::keys, [&](std::string_view, const row& value) {
        if (!result)
          result = check_restorable(space::keys, value, what_->format);
      });
    return result;
  }

  [[nodiscard]] bool backup_has_database() const {
    auto result = false;
    if (redis::database_in(what_->in) != 0)
      what_->backup->scan(
        {what_->in, space::keys}, redis::database_row_prefix,
        [&](std::string_view key, const row&) {
          result = key.starts_with(redis::database_row_prefix);
          return false;
        });
    return result;
  }

  [[nodiscard]] bool becomes_family(space in, const row& x) const {
    return in == space::keys && x.type == redis::small_hash_row
           && what_->format < redis::small_hashes_format;
  }

  /// The families of the backup follow the last one of the slot, without gaps. Then come those
  /// that small hashes become.
  void number_families() {
    if (const auto last = last_family_of(*what_->present))
      last_family_ = load_big_endian(last->bytes);
    if (!last_family_of(*what_->backup) && what_->format >= redis::small_hashes_format)
      return;
    scan(*what_->backup, space::keys, [&](std::string_view, const row& value) {
      if (const auto id = storage::family_of(value); !id.empty())
        restored_.push_back(load_big_endian(id));
      else if (becomes_family(space::keys, value))
        ++converted_count_;
    });
    std::ranges::sort(restored_);
  }

  /// Returns none if no key of the backup owns the family.
  [[nodiscard]] std::optional<std::string> renumbered(std::string_view id) const {
    const auto number = load_big_endian(id);
    const auto found = std::ranges::lower_bound(restored_, number);
    if (found == restored_.end() || *found != number)
      return std::nullopt;
    return family_id(
      last_family_ + 1 + static_cast<std::uint64_t>(found - restored_.begin()));
  }

  /// Also ends the families that an interrupted restore has left without an owner.
  void end_families() {
    if (!last_family_of(*what_->present))
      return;
    auto kept = std::vector<std::uint64_t>{};
    scan(*what_->present, space::keys, [&](std::string_view key, const row& value) {
      const auto id = storage::family_of(value);
      if (id.empty())
        return;
      last_family_ = std::max(last_family_, load_big_endian(id));
      if (!is_replaced(space::keys, key) && !is_in_backup(space::keys, key))
        kept.push_back(load_big_endian(id));
    });
    std::ranges::sort(kept);
    auto previous = std::optional<std::uint64_t>{};
    scan(*what_->present, space::fields, [&](std::string_view key, const row&) {
      if (key.size() <= family_id_bytes)
        return;
      const auto id = key.substr(0, family_id_bytes);
      const auto number = load_big_endian(id);
      // The restore of an earlier version may have set the row `last` back.
      last_family_ = std::max(last_family_, number);
      if (
        std::exchange(previous, number) != number
        && !std::ranges::binary_search(kept, number))
        add(storage::end_of_family(id), false);
    });
  }

  /// Restored rows get new versions, in the order of their keys. So each message gets an order
  /// of its own, which is before that of all later ones.
  void number_messages() {
    scan(*what_->backup, space::outbox, [&](std::string_view key, const row& value) {
      if (const auto order = order_in_outbox(key, value))
        message_orders_.push_back(*order);
    });
    std::sort(message_orders_.begin(), message_orders_.end());
  }

  [[nodiscard]] message_order restored_order(const message_order& x) const {
    const auto found
      = std::lower_bound(message_orders_.begin(), message_orders_.end(), x);
    return {1, static_cast<std::uint32_t>(found - message_orders_.begin()) + 1};
  }

  /// Whether the row belongs to a database, entity or job that the backup has.
  [[nodiscard]] bool is_replaced(space in, std::string_view key) const {
    if (in == space::keys)
      return has_database_ && key.starts_with(redis::database_row_prefix);
    if (in == space::outbox && key.starts_with(failed_mark))
      key.remove_prefix(1);
    if (const auto entity = entity_of_row(key); !entity.empty())
      return is_in_backup(space::app, entity);
    if (const auto job = job_of_receipt(key); in == space::app && !job.empty())
      return is_in_backup(space::outbox, job);
    return in == space::outbox && key.starts_with(job_message_mark)
           && is_in_backup(in, job_of(key));
  }

  void delete_leftovers(space in) {
    scan(*what_->present, in, [&](std::string_view key, const row&) {
      if (is_replaced(in, key) && !is_in_backup(in, key)) {
        mark<"backups: a restore deletes a row that the backup lacks">();
        add({std::string{key}, std::nullopt, in}, false);
      }
    });
  }

  void copy_rows(space in) {
    scan(*what_->backup, in, [&](std::string_view key, const row& value) {
      if (becomes_family(in, value))
        return copy_as_family(key, value);
      auto change = storage::effect{std::string{key}, value, in};
      const auto is_family = in == space::fields
                             || (in == space::keys && !storage::family_of(value).empty());
      if (is_family) {
        auto& begins_with_id = in == space::fields ? change.key : change.value->bytes;
        const auto id
          = key.size() > family_id_bytes || in == space::keys
              ? renumbered(std::string_view{begins_with_id}.substr(0, family_id_bytes))
              : std::nullopt;
        if (!id)
          return;
        begins_with_id.replace(0, family_id_bytes, *id);
      } else if (
        (in == space::app && key == storage::restore_mark_key)
        || zookeeper::is_transient({what_->in, in}, key, value)) {
        return;
      } else if (in == space::app && value.expire_at_ms != 0 && is_entity_reply(key)) {
        change.value->expire_at_ms
          = std::max(value.expire_at_ms, what_->replies_expire_at_ms);
      } else if (in == space::app && key == receipt_horizon::key) {
        // The entities that stay rely on the present one.
        change = receipt_horizon::of(what_->present->get({what_->in, in}, key))
                   .raised_to(receipt_horizon::of(value).time_ms);
      } else if (in == space::app && key.starts_with(storage::receipt_list_prefix)) {
        change.key = restored_list_key(key, value);
      } else if (in == space::outbox) {
        if (const auto order = order_in_outbox(key, value))
          change.value->bytes = with_order(value.bytes, restored_order(*order));
      }
      ++row_count_;
      add(std::move(change), is_family);
    });
  }

  /// Receipts that name no sender get the time for a repeat again.
  [[nodiscard]] std::string restored_list_key(std::string_view key, const row& x) const {
    const auto all = receipts_in(key, x.bytes);
    const auto lacks_sender
      = [](const receipt& each) { return each.sender.where.key.empty(); };
    if (!all || std::ranges::none_of(*all, lacks_sender))
      return std::string{key};
    // The former time keeps two lists of one receipt apart.
    const auto due = load_big_endian(key.substr(storage::receipt_list_prefix.size(), 8));
    return storage::receipt_list_key(
      what_->replies_expire_at_ms + due % 1'000, all->front().key);
  }

  void copy_as_family(std::string_view key, const row& small) {
    const auto id = family_id(last_family_ + restored_.size() + ++converted_);
    ++row_count_;
    for (auto& x : redis::as_family(key, small, id, what_->hash_seed))
      add(std::move(x), true);
  }

  void add(storage::effect x, bool has_new_family) {
    const auto bytes
      = effect_bytes + x.key.size() + (x.value ? x.value->bytes.size() : 0);
    if (bytes_ + bytes > what_->write_bytes_max)
      flush();
    bytes_ += bytes;
    next_.push_back(std::move(x));
    // In each write that uses a new number, because any of them may be the only one executed.
    if (has_new_family && !std::exchange(has_last_, true))
      next_.push_back(
        {std::string{storage::last_family_key},
         row{0, 0, 0, family_id(last_family_ + restored_.size() + converted_count_)},
         space::fields});
  }

  void flush() {
    if (std::ranges::any_of(next_, [&](const storage::effect& x) {
          return zookeeper::is_of_tree({what_->in, x.space}, x.key);
        }))
      next_.push_back(zookeeper::emptied_head());
    if (!next_.empty() && !why_)
      why_ = (*write_)(std::move(next_));
    next_.clear();
    bytes_ = 0;
    has_last_ = false;
  }

  const slot_restore* what_;
  const restore_writer* write_;
  std::vector<std::uint64_t> restored_;       // The families of the backup, ascending.
  std::uint64_t last_family_ = 0;             // Of the slot, before the restore.
  std::uint64_t converted_count_ = 0;         // Small hashes that become families,
  std::uint64_t converted_ = 0;               // and those that have.
  std::vector<message_order> message_orders_; // Of the backup, ascending.
  std::vector<storage::effect> next_;
  std::size_t bytes_ = 0;     // Of `next_`.
  bool has_last_ = false;     // `next_` has the row `last`.
  bool has_database_ = false; // The backup has one in this slot.
  std::size_t row_count_ = 0;
  error why_;
};

} // namespace

error check_restorable(space in, const row& x, std::uint32_t format) {
  if (
    in != space::keys || format >= redis::collections_format
    || !redis::needs_collections_format(x.type))
    return {};
  return fail(
    ec::version_mismatch,
    "the backup has lists, sets, sorted sets, streams or numbered databases, which need format "
    "level 4, and a shard of the cluster has level "
      + std::to_string(format)
      + " ('shards --json'); upgrade all nodes, and wait for "
        "storage.format_after");
}

expected<std::size_t>
restore_slot(const slot_restore& what, const restore_writer& write) {
  return slot_changes{what, write}.run();
}

} // namespace troupe::router
