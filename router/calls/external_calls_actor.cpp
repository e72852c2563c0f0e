#include "router/calls/external_calls_actor.hpp"

#include "actors/base/containers.hpp"
#include "router/balance/target_set.hpp"
#include "router/calls/collected_stream_wire.hpp"
#include "router/calls/outside_attachments.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/mailbox_element.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

// For providers whose entries do not tell when their description changes.
constexpr auto description_age_max = duration{5s};

constexpr std::size_t descriptions_max = 1'000;

void name_caller(external_call& x) {
  set_caller(x.attachments, x.who.name);
  x.key = key_of_caller(x.key, x.who.name);
}

bool is_silence(const error& x) {
  return x == ec::unreachable || x == ec::deadline_exceeded;
}

/// Turns the content of `outgoing` into Protobuf.
error from_json(
  const description_ptr& description, const google::protobuf::MethodDescriptor& method,
  call_request& outgoing) {
  auto content = description->request_from_json(method, outgoing.content);
  if (!content)
    return content.error();
  outgoing.content = std::move(*content);
  outgoing.form = content_form::protobuf;
  outgoing.idempotent = outgoing.idempotent || is_idempotent(method);
  return {};
}

/// A gRPC server can have more idempotent methods than its .proto file says.
void take_traits(const choice_table* routes, call_request& x) {
  if (routes == nullptr || x.form != content_form::json)
    return;
  const auto& methods = routes->traits().methods;
  if (const auto* found = find_or_null(methods, x.method))
    x.idempotent = x.idempotent || found->idempotent;
}

duration limited_deadline(
  duration wish, std::optional<duration> usual, const call_config& config) {
  return std::min(
    wish, std::max<duration>(usual.value_or(config.deadline), config.deadline_max));
}

template <class T>
auto delivering(caf::typed_response_promise<T> promise) {
  return [promise](expected<T> x) mutable {
    if (x)
      promise.deliver(std::move(*x));
    else
      promise.deliver(std::move(x.error()));
  };
}

/// A call that has begun.
struct begun_call {
  external_call what;
  trace_id trace;
  time_point since;
  std::function<void(external_answer)> done;

  /// @param usual_limit Applies if the call has none of its own. None: `call_table` finds out.
  [[nodiscard]] call_request
  request(std::optional<duration> usual_limit, time_point now) const {
    auto limit = what.deadline || what.each ? what.deadline : usual_limit;
    if (limit)
      limit = std::max(*limit - (now - since), duration::zero());
    return {
      .method = what.method,
      .content = what.content,
      .form = what.form,
      .idempotent = what.idempotent,
      .trace = trace,
      .deadline = limit,
      .attachments = what.attachments,
      .id = what.id,
      .from_outbox = what.from_outbox,
      .each = what.each};
  }

  /// Returns an error if the caller may not use the service.
  [[nodiscard]] error refusal() const {
    const auto service = registry::parse_service_name(what.service);
    if (!service)
      return service.error();
    const auto name = to_string(*service);
    return permits(what.who.rights, actors::right::call, name)
             ? error{}
             : fail(
               ec::unauthorized,
               "the rights of " + what.who.name + " do not include calls of " + name);
  }

  void end(expected<call_answer> x, time_point now) const {
    auto result = external_answer{};
    result.trace = trace;
    result.took = now - since;
    if (x) {
      result.content = std::move(x->content);
      result.attempts = x->attempts;
      result.stored = x->stored;
      result.metadata = std::move(x->metadata);
    } else {
      result.why = std::move(x.error());
    }
    done(std::move(result));
  }
};

/// Translates the reply of `method`, which is part of `description`, before `end` gets it.
call_ended with_json_reply(
  description_ptr description, const google::protobuf::MethodDescriptor* method,
  call_ended end) {
  return [description = std::move(description), method,
          end = std::move(end)](expected<call_answer> answer) {
    if (answer) {
      auto json = description->reply_to_json(*method, answer->content);
      if (!json)
        return end(std::move(json.error()));
      answer->content = std::move(*json);
    }
    end(std::move(answer));
  };
}

} // namespace

void external_calls_state::start(
  const service_client_environment* environment, std::string caller,
  random_source random) {
  environment_ = environment;
  traces_ = random.fork();
  calls_.emplace(
    environment, std::move(caller), random, caf::actor_cast<service_client_parts>(self_));
}

void external_calls_state::call(
  external_call x, std::function<void(external_answer)> done) {
  const auto trace = x.trace.value().nil() ? trace_id{traces_->draw_uuid()} : x.trace;
  if (!x.from_outbox) // Its first attempt has done this.
    name_caller(x);
  if (x.deadline && x.limits_deadline)
    x.deadline = limited_deadline(
      *x.deadline, calls_->deadline_of(x.service, x.method), environment_->calls);
  const auto since = x.arrived ? *x.arrived : environment_->context->clock->now();
  const auto begun = std::make_shared<const begun_call>(
    begun_call{std::move(x), trace, since, std::move(done)});
  const auto end = [this, begun](expected<call_answer> answer) {
    by_ticket_.erase(begun->what.ticket);
    begun->end(std::move(answer), environment_->context->clock->now());
  };
  const auto& what = begun->what;
  if (auto why = begun->refusal())
    return end(std::move(why));
  // A setting of the service may change the limit while the description is fetched.
  const auto request = [this, begun] {
    auto result = begun->request(
      calls_->deadline_of(begun->what.service, begun->what.method),
      environment_->context->clock->now());
    take_traits(calls_->routes_of(begun->what.service), result);
    return result;
  };
  if (what.form == content_form::protobuf) {
    if (!what.ticket.nil())
      by_ticket_[what.ticket] = {};
    const auto id = send(what.service, what.key, request(), end);
    if (auto* found = find_or_null(by_ticket_, what.ticket))
      *found = id; // It has not ended yet.
    return;
  }
  const auto refuse = [this, begun, end](const error& why) {
    environment_->context->log.debug(
      "a call was not sent", "trace", begun->trace, "service", begun->what.service,
      "method", begun->what.method, "why", why);
    end(why);
  };
  const auto translate
    = [this, begun, end, refuse, request](const expected<description_ptr>& found) {
        auto outgoing = request();
        const auto& call = begun->what;
        // If nobody can be reached, the call may still be stored as it is.
        if (!found && !is_silence(found.error()))
          return refuse(found.error());
        const auto description = found ? *found : nullptr;
        if (!description) { // The provider translates.
          send(call.service, call.key, std::move(outgoing), end);
          return;
        }
        const auto method = description->find(call.method);
        if (
          const auto why
          = method ? from_json(description, **method, outgoing) : method.error())
          return refuse(why);
        if ((*method)->server_streaming() && !outgoing.id) {
          outgoing.deadline = outgoing.deadline.value_or(environment_->calls.deadline);
          return collect_stream(
            *calls_, to_string(*registry::parse_service_name(call.service)),
            std::move(outgoing), description, **method, end);
        }
        send(
          call.service, call.key, std::move(outgoing),
          with_json_reply(description, *method, end));
      };
  describe(what.service, request(), translate);
}

void external_calls_state::cancel(const uuid& ticket) {
  if (const auto* found = find_or_null(by_ticket_, ticket))
    calls_->cancel(call_id{*found}); // A copy: this erases the entry.
  tell_idle();
}

void external_calls_state::credit(const credit_external_stream& x) {
  if (const auto* found = find_or_null(by_ticket_, x.ticket))
    calls_->credit(*found, x.consumed);
}

void external_calls_state::describe(
  const std::string& service, call_request how, description_receiver done) {
  const auto now = environment_->context->clock->now();
  const auto* routes = calls_->routes_of(service);
  const auto hash = routes != nullptr ? routes->traits().description_hash : 0;
  if (
    const auto* known = find_or_null(descriptions_, service);
    known != nullptr
    && (hash != 0 && known->hash != 0 ? hash == known->hash : now - known->since < description_age_max))
    return done(known->what);
  const auto parsed = registry::parse_service_name(service);
  if (!parsed)
    return done(parsed.error());
  how.method = describe_method;
  how.content.clear();
  how.form = content_form::protobuf;
  how.idempotent = true;
  how.trace = {}; // It is not a part of the call.
  how.id = {};    // The provider would answer the call with the description.
  send(
    service, {}, std::move(how),
    [this, service, hash, interface_name = parsed->interface_name,
     done = std::move(done)](const expected<call_answer>& answer) {
      auto what = description_ptr{};
      if (answer && !answer->content.empty()) {
        auto read = service_description::read(interface_name, answer->content);
        if (!read)
          return done(std::move(read.error()));
        what = std::move(*read);
      } else if (
        !answer && answer.error() != ec::not_found) { // Earlier versions have none.
        done(answer.error());
        return;
      }
      if (descriptions_.size() >= descriptions_max)
        descriptions_.clear();
      // While providers differ, the hash is not that of one description, and time decides.
      const auto is_of_all = answer && (hash_of(answer->content) | 1U) == hash;
      descriptions_[service]
        = {what, environment_->context->clock->now(), is_of_all ? hash : 0};
      done(std::move(what));
    });
}

call_id external_calls_state::send(
  const std::string& service, const std::string& key, call_request what,
  call_ended done) {
  const auto parsed = registry::parse_service_name(service);
  if (!parsed)
    done(parsed.error());
  else if (key.empty())
    return calls_->call(to_string(*parsed), std::move(what), std::move(done));
  else
    calls_->call_once(to_string(*parsed), key, std::move(what), std::move(done));
  return {};
}

template <class Event>
void external_calls_state::hear(Event& x) {
  calls_->on(x);
  tell_idle();
}

void external_calls_state::tick(std::uint64_t number) {
  calls_->tick(number);
  tell_idle();
}

caf::result<std::string> external_calls_state::explain(const explain_call& x) {
  const auto parsed = registry::parse_service_name(x.service);
  if (!parsed)
    return parsed.error();
  auto promise = self_->make_response_promise<std::string>();
  auto tell = [this, x, service = to_string(*parsed),
               promise](const expected<std::string>& content) mutable {
    if (!content) {
      promise.deliver(content.error());
      return;
    }
    calls_->explain(
      service, {.method = x.method, .content = *content, .attachments = x.attachments},
      x.caller, delivering(promise));
  };
  if (x.json.empty()) {
    tell(std::string{});
    return promise;
  }
  describe(
    to_string(*parsed), {.attachments = x.attachments},
    [x, tell](const expected<description_ptr>& found) mutable {
      if (!found)
        return tell(found.error());
      if (!*found)
        return tell(fail(
          ec::not_found, x.service
                           + " offers no description, so its requests cannot be "
                             "read; leave the JSON out"));
      const auto method = (*found)->find(x.method);
      tell(
        method ? (*found)->request_from_json(**method, x.json)
               : expected<std::string>{method.error()});
    });
  return promise;
}

caf::result<caf::ok_atom> external_calls_state::await_idle() {
  const auto promise = self_->make_response_promise<caf::ok_atom>();
  idle_awaited_.push_back(promise);
  tell_idle();
  return promise;
}

void external_calls_state::tell_idle() {
  if (!idle_awaited_.empty() && calls_->calls_count() == 0)
    for (auto& promise : std::exchange(idle_awaited_, {}))
      promise.deliver(caf::ok_atom_v);
}

void external_calls::note_arrivals_by(const actors::node_clock* x) {
  arrival_clock_ = x;
  attach_functor([this] { arrival_clock_ = nullptr; }); // Handles may outlive the node.
}

void external_calls::enqueue(caf::mailbox_element_ptr what, caf::execution_unit* unit) {
  auto& content = what->content();
  if (const auto* by = arrival_clock_.load(); by != nullptr && content.size() == 1) {
    if (content.match_element<external_request>(0))
      content.get_mutable_as<external_request>(0).what.arrived = by->now();
    else if (content.match_element<external_call>(0))
      content.get_mutable_as<external_call>(0).arrived = by->now();
  }
  stateful_actor::enqueue(std::move(what), unit);
}

external_calls_actor::behavior_type make_external_calls(
  external_calls* self, const service_client_environment* environment, std::string caller,
  random_source random) {
  actors::install_defaults(self, environment->context);
  self->note_arrivals_by(environment->context->clock);
  auto* state = &self->state;
  state->start(environment, std::move(caller), random);
  return {
    [self, state](external_call& x) {
      auto promise = self->make_response_promise<external_answer>();
      state->call(std::move(x), [promise](external_answer answer) mutable {
        promise.deliver(std::move(answer));
      });
      return promise;
    },
    [state](external_request& x) { state->call(std::move(x.what), std::move(x.done)); },
    [self, state](const describe_service& x) {
      auto promise = self->make_response_promise<description_ptr>();
      state->describe(
        x.service, {.deadline = x.deadline, .attachments = x.attachments},
        delivering(promise));
      return promise;
    },
    [state](const cancel_external_call& x) { state->cancel(x.ticket); },
    [state](const credit_external_stream& x) { state->credit(x); },
    [state](const explain_call& x) { return state->explain(x); },
    [state](atom::idle) { return state->await_idle(); },
    [state](const routes_changed& x) { state->hear(x); },
    [state](const provider_lost& x) { state->hear(x); },
    [state](invocation_result& x) { state->hear(x); },
    [state](result_batch& x) { state->hear(x); },
    [state](send_held x) { state->hear(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::router
