/// Entities are virtual actors: one object of a service for each key, with replicated state.
///
/// The .proto file says which field of the requests is the key:
///
///     import "troupe/options.proto";
///
///     service Item {
///       option (troupe.options.entity) = "item";
///       rpc Reserve(ReserveRequest) returns (ReserveReply);
///     }
///
/// The class declares its state:
///
///     class item final : public shop::Item {
///       troupe::result<shop::ReserveReply> Reserve(const shop::ReserveRequest& x) override {
///         if (stock_->left() < x.quantity())
///           return troupe::fail("sold_out", "try another item");
///         stock_.change().set_left(stock_->left() - x.quantity());
///         return shop::ReserveReply{}; // Sent when a majority has stored the change.
///       }
///
///       troupe::state<shop::Stock> stock_{*this};
///     };
///
/// - The object of a key is created by its first call, and leaves the memory when it was not
///   called for a while. So only its state lasts, and other members are a cache.
/// - Its methods run one at a time, from the first line to the end. While one waits in a
///   `co_await`, no other one begins.
/// - All changes of a method are stored atomically. They are discarded if the method fails.
/// - Each call takes effect once, even if its caller repeats it, on any node, within
///   `entity.retention`.
/// - A method may run again from its beginning, because another node has changed the state. So
///   it must have no effects outside of the entity, except through methods with an
///   `idempotency_level`. Calls of other methods fail, and so do changes of tables.
/// - `later(mail_.Send(request))` defers a call, idempotent or not, until the method has ended.
///   `publish(event)` sends a message to all services that subscribe to it. Both are stored
///   with the changes. So they happen if and only if the changes do, even if the node dies.
/// - `later(self_.Expire(request), troupe::in(10min), "hold")` sets a timer. It is stored with the
///   changes, and takes effect once. Its name is optional, and belongs to this entity: a timer
///   replaces the one with its name. troupe/entity_base.hpp has `cancel_timer`, `key`, `erase` and
///   `set_expiry`.
/// - troupe/message_reply.hpp gives it the replies to its messages, and troupe/flow.hpp lets one
///   function await several of them.
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <troupe/entity_base.hpp>
#include <troupe/service.hpp>

namespace troupe {

/// The durable state of an entity, a Protobuf message. An entity has at most one such member.
template <class State>
class state final : detail::entity_state {
public:
  /// Declare it as a member: `troupe::state<shop::Stock> stock_{*this};`
  explicit state(service& owner) {
    detail::entity_of(owner).keep(*this);
    detail::declare_stored<State>(detail::stored_in::state, {});
  }

  /// Reads the state. It is an empty message until the entity changes it.
  [[nodiscard]] const State& operator*() const {
    detail::refused_in_flow("reads the state");
    return value_;
  }
  [[nodiscard]] const State* operator->() const { return &**this; }

  /// Returns the state to change it. Do not keep the reference after the method.
  [[nodiscard]] State& change() {
    detail::refused_in_flow("changes the state");
    changed_ = true;
    return value_;
  }

private:
  [[nodiscard]] bool read(const std::string& bytes) override {
    return detail::as_message(value_).ParseFromString(bytes);
  }
  [[nodiscard]] std::optional<std::string> take_change() override {
    return std::exchange(changed_, false)
             ? std::optional{detail::as_message(value_).SerializeAsString()}
             : std::nullopt;
  }

  State value_;
  bool changed_ = false;
};

/// A durable map from string keys to Protobuf messages, which belongs to one entity and is stored
/// with its state. Use it for data that grows, because the state is read and written as a whole.
template <class Row>
class rows {
public:
  /// Declare it as a member. `name` is part of the stored keys, so keep it unique and unchanged.
  rows(service& owner, std::string name)
      : entity_{detail::entity_of(owner)}, name_{std::move(name)} {
    detail::declare_stored<Row>(detail::stored_in::rows, name_);
  }

  /// Returns the row with this key, or none if there is no such row.
  [[nodiscard]] result<std::optional<Row>> get(const std::string& key) const {
    using found = std::optional<Row>;
    auto to = std::make_shared<detail::delivery<found>>();
    const auto name = name_ + "/" + key;
    entity_.get(name, [to, name](const outcome<std::optional<std::string>>& x) {
      if (!x)
        to->deliver(x.why());
      else if (!*x)
        to->deliver(found{});
      else if (auto row = Row{}; detail::as_message(row).ParseFromString(**x))
        to->deliver(found{std::move(row)});
      else
        to->deliver(detail::wrong_type(name, detail::as_message(row).GetTypeName()));
    });
    return result<found>{to};
  }

  /// Returns a page of the rows whose keys begin with `prefix`, in the order of their bytes
  /// (troupe/page.hpp). It shows the changes that this method has made so far.
  [[nodiscard]] result<page<listed<Row>>> list(
    std::string_view prefix = {}, std::string_view cursor = {},
    std::size_t count_max = usual_page_size) const {
    return detail::list_as<Row>(
      entity_, name_, {std::string{prefix}, std::string{cursor}, count_max});
  }

  /// Writes the row. It is stored with the other changes of the method.
  void put(const std::string& key, const Row& row) {
    entity_.put(name_ + "/" + key, detail::as_message(row).SerializeAsString());
  }

  /// Deletes the row, if it exists. The deletion is stored with the other changes of the method.
  void erase(const std::string& key) { entity_.put(name_ + "/" + key, std::nullopt); }

private:
  detail::entity_access& entity_;
  std::string name_;
};

} // namespace troupe
