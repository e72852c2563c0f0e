#include "apps/kit/entity_service.hpp"

#include "apps/kit/entity_jobs.hpp"
#include "apps/kit/entity_object.hpp"
#include "apps/kit/entity_reply.hpp"
#include "apps/kit/entity_watches.hpp"
#include "apps/kit/row_callbacks.hpp"
#include "registry/entries.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/keyed_calls.hpp"
#include "router/calls/temporary_codes.hpp"
#include "router/data/messages.hpp"
#include "router/entities/admin.pb.h"
#include "router/entities/entity_listing.hpp"
#include "router/entities/entity_rows.hpp"
#include "router/entities/entity_set.hpp"
#include "router/entities/message_marks.hpp"
#include "router/listing/keys_method.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/row_scan.hpp"

#include <algorithm>
#include <deque>
#include <exception>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;
using router::activation;
using storage::space;

constexpr auto clean_period = 1s;

// A shard needs some time even if the caller gives up soon.
constexpr auto request_time_min = duration{100ms};

bool is_temporary(std::string_view code) {
  return std::ranges::any_of(
    router::temporary_codes, [&](ec x) { return to_string(x) == code; });
}

// Of the keys that one write deletes.
constexpr auto erased_bytes_max = std::uint32_t{256} << 10U;

const detail::method& timer_method() {
  static const auto result = detail::method{
    .name = std::string{router::timer_method},
    .idempotent = true, // The table of timers makes it so.
    .request = &router::v1::TimerCall::default_instance(),
    .run = {},
    .reply = &router::v1::TimerReply::default_instance()};
  return result;
}

const router::v1::DueTimer& timer_of(const detail::Message& request) {
  return static_cast<const router::v1::TimerCall&>(request).timer();
}

router::entity_result result_of(const detail::Message* reply, const failure* why) {
  return {
    encode_reply(reply, why),
    why != nullptr,
    {},
    why != nullptr && is_temporary(why->code)};
}

router::entity_result result_of(const failure& why) { return result_of(nullptr, &why); }

/// Calls a function once: with an outcome, or when the last copy disappears without one.
class ending {
public:
  using function = std::function<void(const detail::Message*, const failure*)>;

  explicit ending(function to) : to_{std::move(to)} {}
  ending(const ending&) = delete;
  ending& operator=(const ending&) = delete;
  ~ending() {
    const auto why = failure{
      std::string{code::internal}, "the method has ended without an answer", true};
    (*this)(nullptr, &why);
  }

  void operator()(const detail::Message* reply, const failure* why) {
    if (const auto to = std::exchange(to_, nullptr))
      to(reply, why);
  }

private:
  function to_;
};

class entity_service final : public service {
public:
  entity_service(
    const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
    router::service_runtime& runtime, const actors::actor_context& context,
    const router::entity_config& config, timer_tools timers)
      : methods_{methods}, make_{std::move(make)}, runtime_{runtime}, context_{context},
        config_{config}, timers_{std::move(timers)} {
    timers_.rows.read = [this](router::data_read_request x, router::rows_answered done) {
      runtime_.read(std::move(x), callbacks_.add(std::move(done)));
    };
    timers_.rows.write
      = [this](router::data_write_request x, router::rows_answered done) {
          runtime_.write(std::move(x), callbacks_.add(std::move(done)));
        };
  }

  /// The next call of `take` belongs to `x`.
  void arriving(const router::invocation* x) { arriving_ = x; }

  [[nodiscard]] entity_watches& watches() { return *watches_; }

  /// Replies to `entities_method`.
  [[nodiscard]] std::string list(const std::string& key) const;

  void take(
    const detail::method& what, std::shared_ptr<const detail::Message> request,
    detail::method::answer to);

private:
  struct asked_call {
    const detail::method* what = nullptr;
    std::shared_ptr<const detail::Message> request;
    std::vector<detail::method::answer> answers;
    std::function<void(const std::function<void()>&)> on_behalf;
    std::string hash; // Of the request, if a client has chosen the key of the call.
  };
  struct active_entity {
    std::unique_ptr<entity_object> object;
    std::map<router::call_id, asked_call> calls;
  };
  using event = std::function<activation::output(activation&)>;

  [[nodiscard]] std::string key_of(const detail::Message& request) const;
  [[nodiscard]] bool is_itself(const std::string& caller) const {
    const auto name = registry::parse_service_name(caller);
    return name && name->interface_name == methods_.service;
  }
  /// What the calls of an entity carry, so that it recognises those that come back to it.
  [[nodiscard]] std::string mark_of(const std::string& key) const {
    return std::string{entity_mark} + methods_.service + '/' + key;
  }
  void later(std::string key, event what);
  void handle_events();
  void perform(const std::string& key, activation::output out);
  void write(const std::string& key, activation::write what);
  void check(const std::string& key, const activation::check& what);
  void fetch(const std::string& key, const activation::fetch& what);
  void run(const std::string& key, const activation::run& what);
  void scan(const std::string& key, const activation::scan& what);
  void run_timer(const std::string& key, const router::call_id& id);
  /// `timer` is the name of the timer that the method ends; empty if there is none.
  void run_method(
    const std::string& key, const router::call_id& id, const detail::method& what,
    const std::shared_ptr<const detail::Message>& request, const std::string& timer);
  void end_call(const std::string& key, router::entity_result result);
  void create_object(const std::string& key);
  void read_row(
    const std::string& key, const std::string& row,
    std::function<void(outcome<std::optional<std::string>>)> done);
  void read(
    const std::string& key, std::vector<std::string> keys, bool without_bytes,
    time_point deadline, router::rows_answered done);
  void clean_up();

  [[nodiscard]] duration time_until(time_point deadline) const {
    return std::max(deadline - runtime_.now(), request_time_min);
  }

  const detail::method_table& methods_;
  std::function<std::unique_ptr<service>()> make_;
  router::service_runtime& runtime_;
  const actors::actor_context& context_;
  router::entity_config config_;
  timer_tools timers_;
  router::entity_set entities_{methods_.service, config_};
  const router::invocation* arriving_ = nullptr;
  std::deque<std::pair<std::string, event>> events_;
  bool handling_ = false;
  bool cleaning_ = false;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
  std::shared_ptr<entity_watches> watches_ = std::make_shared<entity_watches>(runtime_);
  std::map<std::string, active_entity> active_;
  // Methods that wait use the entities. So they end before them.
  row_callbacks callbacks_;
};

// -- calls

void entity_service::take(
  const detail::method& what, std::shared_ptr<const detail::Message> request,
  detail::method::answer to) {
  const auto& arrived = *arriving_;
  const auto is_timer = &what == &timer_method();
  if (is_timer && !is_itself(arrived.from)) {
    const auto why = fail(code::unauthorized, "only an entity sets its timers");
    return to(nullptr, &why);
  }
  const auto key = is_timer ? timer_of(*request).key() : key_of(*request);
  auto hash = router::has_client_key(arrived) ? hash_of_request(*request) : std::string{};
  static_cast<void>(entities_.at(key, runtime_.now()));
  // If the call comes again while it is under way, all of its askers get the answer.
  auto& asked = active_[key].calls[arrived.id];
  if (!hash.empty() && !asked.hash.empty() && asked.hash != hash) {
    const auto why = to_failure(router::key_reused());
    return to(nullptr, &why);
  }
  asked.answers.push_back(std::move(to));
  if (!asked.request) {
    asked.hash = std::move(hash);
    asked.what = &what;
    asked.request = std::move(request);
    asked.on_behalf = detail::host_of(*this).answering();
  }
  // Its reply is always stored: a late repeat must neither overtake nor answer differently.
  const auto is_message = arrived.keyed && !arrived.from.empty() && !is_timer;
  const auto call = router::entity_call{
    .id = arrived.id,
    .idempotent = what.idempotent && !is_message,
    .repeated = arrived.attempt > 1 || arrived.keyed,
    .from_itself = arrived.attachments.contains(mark_of(key)),
    .deadline = runtime_.now() + arrived.remaining,
    .keyed = arrived.keyed && !is_timer,
    .is_message = is_message,
    .after = is_message ? router::predecessor_in(arrived.attachments, arrived.id)
                        : std::nullopt};
  later(key, [this, call](activation& x) { return x.call(call, runtime_.now()); });
  handle_events();
  if (!std::exchange(cleaning_, true))
    after(clean_period, [this] { clean_up(); });
}

std::string entity_service::key_of(const detail::Message& request) const {
  const auto* field = request.GetDescriptor()->FindFieldByName(methods_.entity_key);
  return request.GetReflection()->GetString(
    request, field); // The generator has checked it.
}

std::string entity_service::list(const std::string& key) const {
  auto reply = router::v1::OwnEntitiesQuery::Reply{};
  auto count = entities_.size();
  for (const auto& x : entities_.list(key, router::listed_entities_max)) {
    if (x.key.empty() && !x.version) { // It has only refused calls without a key.
      --count;
      continue;
    }
    auto& row = *reply.add_entities();
    row.set_key(x.key);
    if (x.version)
      row.set_version(*x.version);
    row.set_calls(x.calls);
    row.set_last_error(x.last_error);
  }
  reply.set_count(key.empty() ? count : reply.entities().size());
  return reply.SerializeAsString();
}

void entity_service::clean_up() {
  for (const auto& key : entities_.passivate(runtime_.now()))
    active_.erase(key);
  cleaning_ = entities_.size() > 0;
  if (cleaning_)
    after(clean_period, [this] { clean_up(); });
}

// -- events

// Code of the app may be on the stack, so the object must not be replaced at once.
void entity_service::later(std::string key, event what) {
  events_.emplace_back(std::move(key), std::move(what));
}

void entity_service::handle_events() {
  if (std::exchange(handling_, true))
    return;
  while (!events_.empty()) {
    const auto [key, what] = std::move(events_.front());
    events_.pop_front();
    perform(key, what(*entities_.find(key)));
  }
  handling_ = false;
}

void entity_service::perform(const std::string& key, activation::output out) {
  auto& calls = active_.at(key).calls;
  for (const auto& x : out.answers) {
    const auto call = calls.extract(x.to);
    const auto why = x.reply ? std::nullopt : std::optional{to_failure(x.reply.error())};
    for (const auto& to : call.mapped().answers)
      if (why)
        to(nullptr, &*why);
      else
        pass_reply(*call.mapped().what, *x.reply, to);
  }
  if (out.write)
    write(key, std::move(*out.write));
  if (out.check)
    check(key, *out.check);
  if (out.fetch)
    fetch(key, *out.fetch);
  if (out.scan)
    scan(key, *out.scan);
  entities_.changed(key);
  if (out.run)
    run(key, *out.run);
}

// -- stored rows

void entity_service::read(
  const std::string& key, std::vector<std::string> keys, bool without_bytes,
  time_point deadline, router::rows_answered done) {
  auto request = router::data_read_request{};
  request.in = router::key_slot(key);
  request.keys = std::move(keys);
  request.what = storage::row_fetch{space::app, without_bytes};
  request.time_left = time_until(deadline);
  runtime_.read(std::move(request), callbacks_.add(std::move(done)));
}

void entity_service::fetch(const std::string& key, const activation::fetch& what) {
  const auto name = router::entity_name{methods_.service, key};
  // The hashes of the requests follow the replies.
  auto keys = keys_of(name, what.state, what.calls);
  auto hashes = std::vector<std::pair<std::size_t, std::string>>{};
  for (std::size_t i = 0; i < what.calls.size(); ++i)
    if (const auto& hash = active_.at(key).calls.at(what.calls[i]).hash; !hash.empty()) {
      keys.push_back(router::request_hash_key(name, what.calls[i]));
      hashes.emplace_back(i, hash);
    }
  read(
    key, std::move(keys), false, what.deadline,
    [this, key, state = what.state,
     hashes = std::move(hashes)](const expected<router::data_reply>& x) {
      auto found = x ? router::read_entity(x->reply, state)
                     : expected<router::fetched_entity>{x.error()};
      if (found)
        refuse_other_requests(found->replies, hashes);
      later(key, [this, found = std::move(found)](activation& to) {
        return found ? to.fetched(found->state, found->replies, runtime_.now())
                     : to.fetch_failed(found.error(), runtime_.now());
      });
      handle_events();
    });
}

void entity_service::check(const std::string& key, const activation::check& what) {
  const auto name = router::entity_name{methods_.service, key};
  read(
    key, {router::state_key(name)}, true, what.deadline,
    [this, key](const expected<router::data_reply>& x) {
      auto found = x ? router::read_entity(x->reply, true)
                     : expected<router::fetched_entity>{x.error()};
      later(key, [this, found = std::move(found)](activation& to) {
        return found ? to.checked(found->state.version, runtime_.now())
                     : to.failed(found.error(), runtime_.now());
      });
      handle_events();
    });
}

void entity_service::write(const std::string& key, activation::write what) {
  const auto name = router::entity_name{methods_.service, key};
  const auto expire_at
    = storage::to_wall_ms(context_.clock->wall_time() + config_.retention);
  auto request = router::data_write_request{};
  request.in = router::key_slot(key);
  auto hashes = std::vector<storage::effect>{};
  for (const auto& [id, reply] : what.what.replies)
    if (const auto& hash = active_.at(key).calls.at(id).hash; !hash.empty())
      hashes.push_back(
        {router::request_hash_key(name, id), storage::row{0, 0, expire_at, hash},
         space::app});
  auto changes = to_write(name, std::move(what.what), expire_at);
  std::ranges::move(hashes, std::back_inserter(changes.effects));
  request.what = std::move(changes);
  request.mode = storage::ack_mode::quorum; // Whatever the shard's own is.
  request.time_left = time_until(what.deadline);
  runtime_.write(
    std::move(request),
    callbacks_.add([this, key](const expected<router::data_reply>& x) {
      watches_->changed(key);
      later(key, [this, x](activation& to) {
        if (!x)
          return to.failed(x.error(), runtime_.now());
        if (x->reply != router::write_done)
          return to.refused(runtime_.now());
        const auto version = x->version; // 0 if the shard had executed it before.
        return to.written(
          version > 0 ? std::optional{version} : std::nullopt, runtime_.now());
      });
      handle_events();
    }));
}

void entity_service::scan(const std::string& key, const activation::scan& what) {
  const auto prefix = router::row_key({methods_.service, key}, {});
  auto request = router::data_read_request{};
  request.in = router::key_slot(key);
  request.what = storage::to_command(storage::row_scan{
    .last = request.in,
    .prefix = prefix,
    .from = prefix + what.from,
    .without_bytes = true,
    .bytes_max = erased_bytes_max});
  request.time_left = time_until(what.deadline);
  timers_.rows.read(
    std::move(request),
    [this, key, skipped = prefix.size()](const expected<router::data_reply>& x) {
      auto found
        = x ? storage::decode_page(x->reply) : expected<storage::row_page>{x.error()};
      later(key, [this, key, skipped, found = std::move(found)](activation& to) {
        if (!found)
          return to.failed(found.error(), runtime_.now());
        auto names = std::vector<std::string>{};
        for (const auto& each : found->rows)
          names.push_back(each.at.key.substr(skipped));
        auto reminder = std::optional<router::new_timer>{};
        if (found->next)
          reminder = erasure_timer(timers_, key, context_.clock->wall_time());
        return to.scanned(names, std::move(reminder));
      });
      handle_events();
    });
}

void entity_service::read_row(
  const std::string& key, const std::string& row,
  std::function<void(outcome<std::optional<std::string>>)> done) {
  using found = std::optional<std::string>;
  const auto name = router::entity_name{methods_.service, key};
  read(
    key, {router::row_key(name, row)}, false, runtime_.now() + 10s,
    [this, done = std::move(done), on_behalf = detail::host_of(*this).answering()](
      const expected<router::data_reply>& x) {
      const auto rows = x ? storage::decode_rows(x->reply)
                          : expected<std::vector<std::optional<storage::row>>>{x.error()};
      on_behalf([&] {
        if (!rows)
          done(to_failure(rows.error()));
        else
          done(rows->front() ? found{rows->front()->bytes} : found{});
      });
      handle_events();
    });
}

// -- code of the app

void entity_service::create_object(const std::string& key) {
  auto& to = active_.at(key).object;
  to.reset();
  to = std::make_unique<entity_object>(
    entity_object::tools{
      detail::host_of(*this), methods_.service, mark_of(key),
      [this, key](const auto& row) { return entities_.find(key)->changed_row(row); },
      [this, key](const auto& row, auto done) { read_row(key, row, std::move(done)); },
      [this] { handle_events(); },
      [this, key](const auto& name, const auto& which, unsaved_rows own, auto done) {
        entities_.find(key)->add_changed_rows(own);
        page_source{detail::host_of(*this), runtime_, callbacks_, 10s}.list_rows(
          {methods_.service, key}, name, which, own, std::move(done));
      },
      key, timers_,
      [this, key]() -> const router::timer_table& {
        return entities_.find(key)->timers();
      }},
    make_, entities_.find(key)->state());
}

void entity_service::run(const std::string& key, const activation::run& what) {
  auto& entity = active_.at(key);
  const auto& call = entity.calls.at(what.which);
  if (what.renewed)
    entity.object.reset();
  if (call.what == &timer_method()) {
    run_timer(key, what.which);
  } else if (key.empty() && !entities_.find(key)->exists()) {
    auto result = result_of(fail(
      code::invalid_argument,
      fmt::format(
        "the request lacks the field '{}', which is the key of the entities of {}",
        methods_.entity_key, methods_.service)));
    result.temporary = true; // Leaves no row.
    end_call(key, std::move(result));
  } else {
    run_method(key, what.which, *call.what, call.request, {});
  }
}

void entity_service::end_call(const std::string& key, router::entity_result result) {
  later(key, [this, result = std::move(result)](activation& to) mutable {
    return to.ended(std::move(result), runtime_.now());
  });
}

void entity_service::run_timer(const std::string& key, const router::call_id& id) {
  const auto& due = timer_of(*active_.at(key).calls.at(id).request);
  auto result = result_of(timer_method().reply, nullptr);
  if (!is_stored(due, entities_.find(key)->timers()))
    return end_call(key, std::move(result));
  result.changes.timers.emplace(due.name(), std::nullopt);
  if (router::is_kind(due.name(), router::timer_kind::job))
    return change_job(
      timers_, due, context_.clock->wall_time(), [this, key, result](const error& why) {
        end_call(key, why ? result_of(to_failure(why)) : result);
        handle_events();
      });
  if (due.method().empty()) {
    result.changes.erases = router::is_kind(due.name(), router::timer_kind::expiry);
    if (!due.message().empty())
      result.changes.messages.push_back(due.message());
    return end_call(key, std::move(result));
  }
  const auto what
    = std::ranges::find(methods_.methods, due.method(), &detail::method::name);
  const auto refuse = [&](std::string_view why, std::string_view text) {
    end_call(
      key, result_of(fail(
             why, fmt::format(
                    "a timer calls {}.{}, {}", methods_.service, due.method(), text))));
  };
  if (what == methods_.methods.end())
    return refuse(code::busy, "which this program lacks; a newer one may have it");
  const auto request = std::shared_ptr<detail::Message>{what->request->New()};
  if (!request->ParseFromString(due.request()))
    return refuse(code::invalid_argument, "whose request has another type");
  run_method(key, id, *what, request, due.name());
}

void entity_service::run_method(
  const std::string& key, const router::call_id& id, const detail::method& what,
  const std::shared_ptr<const detail::Message>& request, const std::string& timer) {
  auto& entity = active_.at(key);
  const auto threw = [this, key](const std::string& why) {
    later(key, [this, why](activation& to) {
      return to.threw(fail(ec::internal, why), runtime_.now());
    });
  };
  const auto ended = [this, key, id, timer, threw, is_view = what.is_view,
                      alive = std::weak_ptr{alive_}](
                       const detail::Message* reply, const failure* why) {
    if (alive.expired())
      return;
    if (why != nullptr && why->thrown) {
      threw(why->why);
      return;
    }
    if (why != nullptr)
      return end_call(key, result_of(*why));
    auto changes = active_.at(key).object->take_changes(id);
    if (!changes)
      return end_call(key, result_of(to_failure(changes.error())));
    if (is_view && !changes->empty())
      return end_call(
        key,
        result_of(fail(
          code::invalid_argument,
          "a method of an entity that returns a stream must change nothing, because it runs again "
          "after each change")));
    auto result = result_of(timer.empty() ? reply : timer_method().reply, nullptr);
    result.changes = std::move(*changes);
    if (!timer.empty())
      result.changes.timers.try_emplace(timer); // Unless the method has set it again.
    end_call(key, std::move(result));
  };
  entity.calls.at(id).on_behalf([&] {
    const auto once = std::make_shared<ending>(ended);
    try {
      if (!entity.object)
        create_object(key);
      what.run(
        entity.object->object(), request,
        [once](const detail::Message* reply, const failure* why) {
          (*once)(reply, why);
        });
    } catch (const std::exception& x) {
      const auto why = failure{std::string{code::internal}, x.what(), true};
      (*once)(nullptr, &why);
    }
    if (entity.object)
      entity.object->returned();
  });
}

} // namespace

router::service_definition define_entities(
  const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
  service_place place, const router::entity_config& config) {
  auto outer = std::make_shared<detail::method_table>(methods);
  outer->methods.clear();
  const auto pass_on = [&outer](const detail::method& what) {
    outer->methods.emplace_back(what).run = [&what](
                                              service& to, auto request, auto answer) {
      static_cast<entity_service&>(to).take(what, std::move(request), std::move(answer));
    };
  };
  std::ranges::for_each(methods.methods, pass_on);
  pass_on(timer_method());
  auto result = router::service_definition{{"", methods.service, ""}, {}};
  const auto* request = methods.methods.at(0).request->GetDescriptor();
  result.entity_field
    = static_cast<std::uint32_t>(request->FindFieldByName(methods.entity_key)->number());
  result.make_methods =
    [&methods, outer, make = std::move(make), place = std::move(place), config,
     key_field = result.entity_field](router::service_runtime& runtime) {
      entity_service* made = nullptr;
      const auto create = [&] {
        auto object = std::make_unique<entity_service>(
          methods, make, runtime, *place.context, config,
          timer_tools{
            methods.service, place.served_as.empty() ? methods.service : place.served_as,
            key_field, config.timers_max});
        made = object.get();
        return object;
      };
      auto table = define_service(*outer, create, place).make_methods(runtime);
      for (auto& each : table) {
        each.idempotent = true; // Repeated calls are recognised here.
        each.handle = [outer, made, handle = std::move(each.handle)](
                        const router::invocation& x, router::responder to) {
          made->arriving(&x);
          handle(x, std::move(to));
        };
      }
      for (std::size_t i = 0; i < methods.methods.size(); ++i)
        if (methods.methods[i].is_view)
          made->watches().serve(table[i], key_field);
      table.push_back(
        {std::string{router::entities_method}, true,
         [made](const router::invocation& x, const router::responder& to) {
           to(made->list(x.content));
         }});
      table.push_back(router::define_keys_method(methods.service, runtime));
      return table;
    };
  return result;
}

} // namespace troupe::apps
