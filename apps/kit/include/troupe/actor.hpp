/// Actors without a .proto file: objects that services and other actors of the same node send
/// messages to. A message is a method with its arguments.
///
///     class counter final : public troupe::actor {
///     public:
///       void add(int x) { total_ += x; }
///       int total() const { return total_; }
///
///     private:
///       int total_ = 0;
///     };
///
///     troupe::app{"shop"}.spawn<counter>()        // In main: one on each node.
///     troupe::actor_ref<counter> counter_{*this}; // A member of a service or an actor.
///
///     counter_.tell(&counter::add, 3);
///     auto total = co_await counter_.ask(&counter::total);
///
/// Methods run one at a time, and begin in the order in which they were sent. A method that returns
/// a `result` can wait in a `co_await`, and others may run meanwhile. If a method throws, a new
/// object replaces the old one and takes the queued messages. Actors have no durable state.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include <troupe/future.hpp>
#include <troupe/make_object.hpp>
#include <troupe/service.hpp>

namespace troupe {

/// The options of `app::spawn` and `actor_ref::spawn`.
struct actor_options {
  /// The limit for queued and running messages. Further messages fail with `code::busy`.
  std::size_t mailbox_max = 10'000;

  /// Gives the actor a thread, so that its methods may block. In tests it has none.
  bool own_thread = false;
};

namespace detail {

struct actor_address {
  const std::type_info* type = nullptr;
  std::string name;
};

/// How to start an actor: its class and name, its options, and the factory of its object.
struct actor_plan {
  actor_address at;
  actor_options options;
  object_maker make;
};

struct actor_message {
  /// Receives the failure of the method, or null.
  using ending = std::function<void(const failure*)>;

  std::function<void(service&, const ending&)> run; ///< Calls the method on the actor.
  /// Receives why the method will not run. Empty if nobody waits for it.
  std::function<void(const failure&)> refuse{};
  std::optional<std::chrono::milliseconds> within{}; ///< The timeout of `ask`.
};

/// The node's implementation of `actor_ref`. `own_name` is the name of the calling actor.
class actor_access {
public:
  virtual outcome<void> spawn(const actor_plan& what) = 0;
  virtual outcome<void> send(const actor_address& to, actor_message what) = 0;
  virtual outcome<void> stop(const actor_address& which) = 0;
  [[nodiscard]] virtual const std::string& own_name() const = 0;

protected:
  ~actor_access() = default;
};

template <class T>
struct reply_of {
  using type = std::remove_cvref_t<T>;
  static constexpr auto comes_later = false;
};
template <class T>
struct reply_of<result<T>> {
  using type = T;
  static constexpr auto comes_later = true;
};

/// Whether a parameter or a reply would share memory between two actors.
template <class T>
inline constexpr auto is_borrowed
  = (std::is_lvalue_reference_v<T> && !std::is_const_v<std::remove_reference_t<T>>)
    || std::same_as<std::remove_cvref_t<T>, std::string_view>;

template <class Class, bool ReadsOnly, class Returned, class... Parameters>
struct method_facts {
  using owner = Class;
  using reply = typename reply_of<Returned>::type;
  using arguments = std::tuple<std::decay_t<Parameters>...>;
  static constexpr auto reads_only = ReadsOnly;
  static constexpr auto borrows = (is_borrowed<Parameters> || ... || is_borrowed<reply>);

  /// `xs` must live until the result is known.
  template <class Method>
  static result<reply> run(Class& object, Method what, arguments& xs) {
    const auto call = [&](auto&... x) -> Returned {
      return (object.*what)(static_cast<Parameters&&>(x)...);
    };
    try {
      if constexpr (std::is_void_v<Returned>) {
        std::apply(call, xs);
        return {};
      } else if constexpr (reply_of<Returned>::comes_later) {
        return std::apply(call, xs);
      } else {
        return result<reply>{reply{std::apply(call, xs)}};
      }
    } catch (...) {
      return thrown_failure();
    }
  }
};

template <class R, class C, class... Ps>
method_facts<C, false, R, Ps...> facts_for(R (C::*)(Ps...));
template <class R, class C, class... Ps>
method_facts<C, true, R, Ps...> facts_for(R (C::*)(Ps...) const);

template <class Method>
using facts_of = decltype(facts_for(std::declval<Method>()));

/// Returns access to the node's actors, or fails if `from` has none. For an entity (a durable
/// virtual actor) it throws unless `reads_only`, because an entity's methods can run twice.
[[nodiscard]] outcome<actor_access*> actors_for(host& from, bool reads_only);

} // namespace detail

/// The base class of actors. Like a service, it has clients, tables, `after`, `sleep`, `log`, etc.
class actor : public service {
protected:
  actor() = default;

  /// The name by which it was spawned; empty if it has none.
  [[nodiscard]] const std::string& name() const { return actors_->own_name(); }

private:
  const detail::actor_access* actors_ = detail::host_of(*this).actors();
};

namespace detail {

template <class Actor, class... Arguments>
[[nodiscard]] actor_plan
plan_of(std::string name, actor_options options, Arguments&&... arguments) {
  static_assert(
    std::derived_from<Actor, actor>,
    "troupe: spawn needs a class that derives publicly from troupe::actor");
  auto plan = actor_plan{{&typeid(Actor), std::move(name)}, options, {}};
  if constexpr (std::derived_from<Actor, actor>)
    plan.make = maker_of<Actor>(std::forward<Arguments>(arguments)...);
  return plan;
}

} // namespace detail

/// Addresses the actor of this node that has the class `Actor` and a name, across its restarts.
/// Only `owner` may use it, so it cannot be part of a message: send the name. An entity may only
/// `ask` const methods; other requests throw std::logic_error, because its methods can run twice.
template <class Actor>
class actor_ref {
public:
  /// Without a name, it is the actor that `app::spawn` has started.
  explicit actor_ref(service& owner, std::string name = {})
      : from_{detail::host_of(owner)}, name_{std::move(name)} {}
  actor_ref(const actor_ref&) = delete;
  actor_ref& operator=(const actor_ref&) = delete;

  /// The name of the actor that this reference addresses.
  [[nodiscard]] const std::string& name() const { return name_; }

  /// Starts the actor with these arguments for its constructor, unless it exists. It takes
  /// messages at once, and lives until `stop` or the end of the node. Fails with `code::busy` if
  /// the node has 1,000 actors. A name has at most 256 bytes, and no control characters.
  template <class... Arguments>
  outcome<void> spawn(actor_options options = {}, Arguments&&... arguments) const {
    const auto actors = detail::actors_for(from_, false);
    if (!actors)
      return actors.why();
    return (*actors)->spawn(
      detail::plan_of<Actor>(name_, options, std::forward<Arguments>(arguments)...));
  }
  template <detail::other_than<actor_options> First, class... Arguments>
  outcome<void> spawn(First&& first, Arguments&&... arguments) const {
    return spawn(
      actor_options{}, std::forward<First>(first), std::forward<Arguments>(arguments)...);
  }

  /// Stops the actor after it has handled its queued messages. Its name is free at once.
  outcome<void> stop() const { // NOLINT(modernize-use-nodiscard)
    const auto actors = detail::actors_for(from_, false);
    return actors ? (*actors)->stop({&typeid(Actor), name_}) : actors.why();
  }

  /// Queues a call of a method, with copies of the arguments, and does not wait. Fails if the
  /// mailbox rejects the message (`code::busy` if full), or with `code::not_found` if the actor
  /// does not exist. The node logs and counts rejected messages.
  template <class Method, class... Arguments>
  outcome<void> tell(Method what, Arguments&&... arguments) const {
    if constexpr (fits<Method, Arguments...>())
      return send(
        message_of(what, nullptr, std::forward<Arguments>(arguments)...), false);
    else
      return {};
  }

  /// Like `tell`, but gives what the method returns. Has the deadline of the call that is being
  /// answered, or 10 s without one. `within` shortens the wait. A message that has expired in the
  /// mailbox is dropped.
  template <class Method, class... Arguments>
  [[nodiscard]] result<typename detail::facts_of<Method>::reply>
  ask(Method what, Arguments&&... arguments) const {
    return request(std::nullopt, what, std::forward<Arguments>(arguments)...);
  }
  template <class Method, class... Arguments>
  [[nodiscard]] result<typename detail::facts_of<Method>::reply>
  ask(std::chrono::milliseconds within, Method what, Arguments&&... arguments) const {
    return request(within, what, std::forward<Arguments>(arguments)...);
  }

private:
  template <class Method>
  using asker = detail::handover<typename detail::facts_of<Method>::reply>;

  template <class Method, class... Arguments>
  static constexpr bool fits() {
    using facts = detail::facts_of<Method>;
    constexpr auto is_own = std::is_base_of_v<typename facts::owner, Actor>;
    constexpr auto takes
      = std::is_constructible_v<
          typename facts::arguments,
          Arguments...> && std::tuple_size_v<typename facts::arguments> == sizeof...(Arguments);
    static_assert(
      is_own, "troupe: this is no method of the class that the actor_ref names");
    static_assert(
      !is_own || takes, "troupe: the arguments of tell or ask do not fit the method");
    static_assert(
      !facts::borrows, "troupe: actors share no memory, so their methods take and return "
                       "values or const references, and no std::string_view");
    return is_own && takes && !facts::borrows;
  }

  template <class Method, class... Arguments>
  static detail::actor_message
  message_of(Method what, std::shared_ptr<asker<Method>> to, Arguments&&... arguments) {
    using facts = detail::facts_of<Method>;
    const auto xs = std::make_shared<typename facts::arguments>(
      std::forward<Arguments>(arguments)...);
    auto message = detail::actor_message{
      [what, xs, to](service& object, const detail::actor_message::ending& ended) {
        facts::run(static_cast<Actor&>(object), what, *xs)
          .then([xs, to, ended](outcome<typename facts::reply> x) {
            ended(x ? nullptr : &x.why());
            if (to && x)
              to->deliver(std::move(x));
            else if (to) // Clears `thrown`: the caller itself has not thrown.
              to->deliver(fail(x.why().code, x.why().why));
          });
      }};
    if (to)
      message.refuse = [to](const failure& why) { to->deliver(why); };
    return message;
  }

  template <class Method, class... Arguments>
  result<typename detail::facts_of<Method>::reply> request(
    std::optional<std::chrono::milliseconds> within, Method what,
    Arguments&&... arguments) const {
    using facts = detail::facts_of<Method>;
    const auto answer = std::make_shared<detail::delivery<typename facts::reply>>();
    if constexpr (fits<Method, Arguments...>()) {
      const auto to
        = std::make_shared<asker<Method>>(from_, detail::expectation{within}, answer);
      auto message = message_of(what, to, std::forward<Arguments>(arguments)...);
      message.within = within;
      if (const auto sent = send(std::move(message), facts::reads_only); !sent)
        to->deliver(sent.why());
    }
    return result<typename facts::reply>{answer};
  }

  [[nodiscard]] outcome<void> send(detail::actor_message what, bool reads_only) const {
    const auto actors = detail::actors_for(from_, reads_only);
    return actors ? (*actors)->send({&typeid(Actor), name_}, std::move(what))
                  : actors.why();
  }

  detail::host& from_;
  std::string name_;
};

} // namespace troupe
