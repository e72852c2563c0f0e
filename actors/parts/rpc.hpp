/// Defines the admin rpcs of a node, which shells, the HTTP API and other nodes call.
///
/// An admin rpc belongs to a Protobuf service that a part (a module of the node) declares. Its
/// request has a nested message `Reply`. The part provides a handler for each request:
///
///     void members(
///       const rpc_context& in, const v1::MembersQuery& x, const answer<v1::MembersQuery>& to);
///     part.rpcs = {answering(members)};
///
/// Handlers run in the node's admin actor and must not block. They can send requests to
/// other actors through `in.self`, and answer later.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "actors/parts/messages.hpp"

#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <caf/typed_event_based_actor.hpp>

namespace google::protobuf { // NOLINT(modernize-concat-nested-namespaces)
class Descriptor;
class MessageLite;
} // namespace google::protobuf

namespace troupe::parts {

struct environment;

/// Receives a result. Called exactly once.
template <class T>
using receiver = std::function<void(expected<T>)>;

/// Sends the answer to an rpc. Must be called exactly once, on any of its copies.
template <class Query>
class answer {
public:
  using reply = typename Query::Reply;

  explicit answer(receiver<reply> to) : to_{std::move(to)} {}

  void operator()(reply x) const { to_(std::move(x)); }
  void fail(const error& why) const { to_(why); }

  /// An error handler for requests: reports their errors as the answer to this rpc.
  [[nodiscard]] auto failed() const {
    return [to = to_](const error& why) { to(why); };
  }

private:
  receiver<reply> to_;
};

/// The full name of the rpc whose request is `request`.
/// @pre the request's file declares such an rpc, and it returns the nested `Reply`.
[[nodiscard]] std::string method_of(const google::protobuf::Descriptor* request);

/// Parses Protobuf `bytes` into `result`. Returns false if they are malformed.
[[nodiscard]] bool parse(std::string_view bytes, google::protobuf::MessageLite& result);
[[nodiscard]] std::string serialize(const google::protobuf::MessageLite& x);

/// Answers an rpc of this node, given the rpc's name and the serialized request.
using rpc_router = std::function<void(
  const std::string& method, const std::string& body, receiver<std::string> done)>;

/// The error of an rpc that needs an actor which starts only when the node has joined.
[[nodiscard]] error not_joined();

/// What the handler of an rpc can use.
struct rpc_context {
  admin_actor::pointer self = nullptr; ///< Sends requests to other actors.
  const environment* node = nullptr;   ///< The environment of the admin actor.
  duration deadline{};                 ///< How long the caller waits for the answer.
  rpc_router others;                   ///< Answers other rpcs of this node.
  std::string who{};      ///< The name in the caller's access key. Empty for a node.
  bool is_viewer = false; ///< A read-only user: reveal no tokens, nothing about files.

  /// Returns the `T` that a part has published in the service locator, or `T{}`. Needs part.hpp.
  template <class T>
  [[nodiscard]] T get() const;

  /// Returns the published handle or pointer. If it is null, also answers with `not_joined`.
  template <class T, class Query>
  [[nodiscard]] T need(const answer<Query>& to) const {
    auto result = get<T>();
    if (!result)
      to.fail(not_joined());
    return result;
  }

  /// Sends `message` to the published `Actor`, and passes its reply to `done`. Answers the rpc
  /// with the error if the actor is missing or the request fails.
  template <class Actor, class Query, class Message, class Done>
  void request(const answer<Query>& to, Message message, Done done) const {
    if (const auto actor = need<Actor>(to))
      self->request(actor, deadline, std::move(message))
        .then(std::move(done), to.failed());
  }

  /// Calls another rpc of this node.
  template <class Query>
  void ask(const Query& query, receiver<typename Query::Reply> done) const {
    others(
      method_of(Query::descriptor()), serialize(query),
      [done = std::move(done)](const expected<std::string>& body) {
        auto reply = typename Query::Reply{};
        if (!body)
          done(body.error());
        else if (!parse(*body, reply))
          done(fail(ec::malformed, "the reply does not parse"));
        else
          done(std::move(reply));
      });
  }

  /// Calls another rpc of this node, and passes its reply to `done`, or its error to `to`.
  template <class Outer, class Query, class Done>
  void ask(const answer<Outer>& to, const Query& query, Done done) const {
    ask(query, [to, done = std::move(done)](expected<typename Query::Reply> x) mutable {
      if (x)
        done(std::move(*x));
      else
        to.fail(x.error());
    });
  }
};

/// An rpc with its handler `run`, which takes and answers serialized messages. See `answering`.
struct rpc {
  std::string method; ///< The full name, from `method_of`.
  std::function<void(const rpc_context&, const std::string& body, receiver<std::string>)>
    run;
  /// The request as text, for the log.
  std::function<std::string(const std::string& body)> print{};

  // Nodes and operators may call all rpcs, except as `for_nodes_only` and `for_tokens` say.
  bool for_viewers = false; ///< Read-only users may call it.
  bool for_apps = false;    ///< Programs with the role `app` may call it.
  bool for_nodes_only = false;
  bool for_tokens = false; ///< Only keys with the role `join` may ask it, and no other.
};

/// Lets only nodes call an rpc, and omits its request from the log.
[[nodiscard]] inline rpc among_nodes(rpc x) {
  x.for_nodes_only = true;
  x.print = [](const std::string&) { return std::string{}; };
  return x;
}

/// Lets viewers call an rpc that changes nothing.
[[nodiscard]] inline rpc for_viewers(rpc x) {
  x.for_viewers = true;
  return x;
}

/// Lets apps call an rpc about services and data.
[[nodiscard]] inline rpc using_services(rpc x) {
  x.for_apps = true;
  return x;
}

/// Makes an rpc from its handler, for nodes and operators. The wrappers above change who may call.
template <class Query>
[[nodiscard]] rpc answering(
  std::function<void(const rpc_context&, const Query&, const answer<Query>&)> handler) {
  return {
    method_of(Query::descriptor()),
    [handler = std::move(handler)](
      const rpc_context& in, const std::string& body, receiver<std::string> done) {
      auto query = Query{};
      if (!parse(body, query))
        return done(fail(ec::malformed, "the request does not parse"));
      handler(
        in, query,
        answer<Query>{[done = std::move(done)](expected<typename Query::Reply> x) {
          if (x)
            done(serialize(*x));
          else
            done(std::move(x.error()));
        }});
    },
    [](const std::string& body) {
      auto query = Query{};
      return parse(body, query) ? query.ShortDebugString() : std::string{};
    }};
}

template <class Query>
[[nodiscard]] rpc
answering(void (*handler)(const rpc_context&, const Query&, const answer<Query>&)) {
  return answering<Query>(std::function{handler});
}

/// Makes an rpc that changes nothing, and that viewers may therefore call.
template <class Query>
[[nodiscard]] rpc
read_only(void (*handler)(const rpc_context&, const Query&, const answer<Query>&)) {
  return for_viewers(answering(handler));
}

/// Collects `count` answers, at least one. Calls `done` with the state after the last one.
///
///     auto all = gathering<info>::make(2, [](info& x) { ... });
///     in.request<links_actor>(to, list_links{}, into(all, &info::links));
template <class State>
struct gathering {
  State state;
  std::size_t missing = 0; ///< The number of outstanding answers.
  std::function<void(State&)> done;

  [[nodiscard]] static std::shared_ptr<gathering>
  make(std::size_t count, std::function<void(State&)> done) {
    return std::make_shared<gathering>(gathering{{}, count, std::move(done)});
  }

  /// Counts one answer as received.
  void one_less() {
    if (--missing == 0)
      std::exchange(done, nullptr)(state);
  }
};

/// Returns a handler that stores its argument in `member`, and counts as one answer.
template <class State, class T>
[[nodiscard]] auto into(std::shared_ptr<gathering<State>> all, T State::*member) {
  return [all = std::move(all), member](const T& x) {
    all->state.*member = x;
    all->one_less();
  };
}

} // namespace troupe::parts
