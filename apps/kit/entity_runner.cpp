#include "apps/kit/entity_runner.hpp"

#include "apps/kit/entity_jobs.hpp"
#include "apps/kit/entity_reply.hpp"
#include "apps/kit/service_object.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/temporary_codes.hpp"

#include <algorithm>
#include <exception>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

router::entity_result result_of(const detail::Message* reply) {
  return {encode_reply(reply, nullptr)};
}

router::entity_result result_of(const failure& why) {
  const auto is_temporary = std::ranges::any_of(
    router::temporary_codes, [&](ec x) { return to_string(x) == why.code; });
  return {encode_reply(nullptr, &why), true, {}, is_temporary};
}

} // namespace

const detail::method& entity_timer_method() {
  static const auto result = detail::method{
    .name = std::string{router::timer_method},
    .idempotent = true, // The table of timers makes it so.
    .request = &router::v1::TimerCall::default_instance(),
    .run = {},
    .reply = &router::v1::TimerReply::default_instance()};
  return result;
}

const router::v1::DueTimer& due_timer_of(const detail::Message& request) {
  return static_cast<const router::v1::TimerCall&>(request).timer();
}

std::string mark_of(const router::entity_name& x) {
  return fmt::format("{}{}/{}", entity_mark, x.service, x.key);
}

/// Reports the end of a method once: with its outcome, or when it disappears without one.
struct entity_runner::method_run {
  method_run(
    entity_runner& by, active_entity& of, const router::call_id& call, bool view,
    std::string ended_timer)
      : runner{by}, alive{by.alive_}, in{of}, id{call}, is_view{view}, timer{std::move(
                                                                         ended_timer)} {}
  method_run(const method_run&) = delete;
  method_run& operator=(const method_run&) = delete;
  ~method_run() {
    if (!has_ended)
      threw("the method has ended without an answer");
  }

  void end(const detail::Message* reply, const failure* why) {
    if (!std::exchange(has_ended, true) && !alive.expired())
      runner.method_ended(*this, reply, why);
  }
  void threw(const char* text) {
    const auto why = failure{std::string{code::internal}, text, true};
    end(nullptr, &why);
  }

  entity_runner& runner;
  std::weak_ptr<char> alive;
  active_entity& in;
  router::call_id id;
  bool is_view;
  std::string timer;
  bool has_ended = false;
};

void entity_runner::run(active_entity& in, const router::activation::run& what) {
  const auto& call = in.asked.at(what.which);
  if (what.renewed)
    in.object.reset();
  if (call.what == &entity_timer_method()) {
    run_timer(in, what.which);
  } else if (in.name().key.empty() && !in.exists()) {
    auto result = result_of(fail(
      code::invalid_argument,
      fmt::format(
        "the request lacks the field '{}', which is the key of the entities of {}",
        with_.methods.entity_key, with_.methods.service)));
    result.temporary = true; // Leaves no row.
    end_call(in, std::move(result));
  } else {
    run_method(in, what.which, *call.what, call.request, {});
  }
}

void entity_runner::run_timer(active_entity& in, const router::call_id& id) {
  const auto& due = due_timer_of(*in.asked.at(id).request);
  auto result = result_of(entity_timer_method().reply);
  if (!is_stored(due, in.timers()))
    return end_call(in, std::move(result));
  result.changes.timers.emplace(due.name(), std::nullopt);
  if (router::is_kind(due.name(), router::timer_kind::job))
    return change_job(
      with_.timers, due, with_.context.clock->wall_time(),
      [this, &in, result](const error& why) {
        end_call(in, why ? result_of(to_failure(why)) : router::entity_result{result});
        with_.events.handle_all();
      });
  if (due.method().empty()) {
    result.changes.erases = router::is_kind(due.name(), router::timer_kind::expiry);
    if (!due.message().empty())
      result.changes.messages.push_back(due.message());
    return end_call(in, std::move(result));
  }
  const auto& all = with_.methods;
  const auto what = std::ranges::find(all.methods, due.method(), &detail::method::name);
  const auto refuse = [&](std::string_view why, std::string_view text) {
    end_call(
      in,
      result_of(fail(
        why, fmt::format("a timer calls {}.{}, {}", all.service, due.method(), text))));
  };
  if (what == all.methods.end())
    return refuse(code::busy, "which this program lacks; a newer one may have it");
  const auto request = std::shared_ptr<detail::Message>{what->request->New()};
  if (!request->ParseFromString(due.request()))
    return refuse(code::invalid_argument, "whose request has another type");
  run_method(in, id, *what, request, due.name());
}

void entity_runner::run_method(
  active_entity& in, const router::call_id& id, const detail::method& what,
  const std::shared_ptr<const detail::Message>& request, const std::string& timer) {
  const auto body = [&] {
    const auto once = std::make_shared<method_run>(*this, in, id, what.is_view, timer);
    try {
      if (!in.object)
        create_object(in);
      what.run(
        in.object->object(), request,
        [once](const detail::Message* reply, const failure* why) {
          once->end(reply, why);
        });
    } catch (const std::exception& x) {
      once->threw(x.what());
    }
    if (in.object)
      in.object->returned();
  };
  in.asked.at(id).on_behalf(std::cref(body));
}

void entity_runner::create_object(active_entity& in) {
  auto& store = with_.store;
  in.object = std::make_unique<entity_object>(
    entity_object::tools{
      with_.host, with_.methods.service, mark_of(in.name()),
      [&in](const auto& row) { return in.changed_row(row); },
      [&store, &in](const auto& row, auto done) {
        store.read_row(in, row, std::move(done));
      },
      [this] { with_.events.handle_all(); },
      [&store, &in](const auto& name, const auto& which, unsaved_rows own, auto done) {
        store.list_rows(in, name, which, std::move(own), std::move(done));
      },
      in.name().key, with_.timers,
      [&in]() -> const router::timer_table& { return in.timers(); }},
    with_.make, in.state());
}

void entity_runner::method_ended(
  const method_run& x, const detail::Message* reply, const failure* why) {
  if (why != nullptr && why->thrown)
    return with_.events.later(
      x.in, [text = why->why](router::activation& to, time_point now) {
        return to.threw(troupe::fail(ec::internal, text), now);
      });
  if (why != nullptr)
    return end_call(x.in, result_of(*why));
  auto changes = x.in.object->take_changes(x.id);
  if (!changes)
    return end_call(x.in, result_of(to_failure(changes.error())));
  if (x.is_view && !changes->empty())
    return end_call(
      x.in,
      result_of(fail(
        code::invalid_argument,
        "a method of an entity that returns a stream must change nothing, because it runs again "
        "after each change")));
  auto result = router::entity_result{
    encode_reply(x.timer.empty() ? reply : entity_timer_method().reply, nullptr), false,
    std::move(*changes)};
  if (!x.timer.empty())
    result.changes.timers.try_emplace(x.timer); // Unless the method has set it again.
  end_call(x.in, std::move(result));
}

void entity_runner::end_call(active_entity& in, router::entity_result&& result) {
  with_.events.later(
    in, [ended = std::move(result)](router::activation& to, time_point now) mutable {
      return to.ended(std::move(ended), now);
    });
}

} // namespace troupe::apps
