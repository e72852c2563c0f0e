#include "apps/kit/entity_service.hpp"

#include "apps/kit/entity_reply.hpp"
#include "apps/kit/entity_runner.hpp"
#include "registry/entries.hpp"
#include "router/calls/keyed_calls.hpp"
#include "router/entities/admin.pb.h"
#include "router/entities/entity_listing.hpp"
#include "router/entities/entity_set.hpp"
#include "router/entities/message_marks.hpp"
#include "router/listing/keys_method.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>

namespace troupe::apps {

namespace {

constexpr auto clean_period = std::chrono::seconds{1};

router::entity_call entity_call_of(
  const router::invocation& x, const detail::method& what, const router::entity_name& to,
  time_point now) {
  const auto is_timer = &what == &entity_timer_method();
  // Its reply is always stored: a late repeat must neither overtake nor answer differently.
  const auto is_message = x.keyed && !x.from.empty() && !is_timer;
  return {
    .id = x.id,
    .idempotent = what.idempotent && !is_message,
    .repeated = x.attempt > 1 || x.keyed,
    .from_itself = !x.attachments.empty() && x.attachments.contains(mark_of(to)),
    .deadline = now + x.remaining,
    .keyed = x.keyed && !is_timer,
    .is_message = is_message,
    .after = is_message ? router::predecessor_in(x.attachments, x.id) : std::nullopt,
    .answered_below = std::min(x.answered_below, x.id.number)};
}

class entity_service final : public service {
public:
  entity_service(
    const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
    router::service_runtime& runtime, const service_place& place,
    const router::entity_config& config, timer_tools timers)
      : methods_{methods}, runtime_{runtime},
        surroundings_{
          config,
          [context = place.context] {
            return storage::to_wall_ms(context->clock->wall_time());
          }},
        timers_{std::move(timers)},
        entities_{
          methods.service, surroundings_, {place.random->draw(), place.random->draw()}},
        store_{
          {detail::host_of(*this), runtime, *place.context, events_, *watches_, timers_}},
        runner_{
          {methods, std::move(make), detail::host_of(*this), *place.context, events_,
           store_, timers_}} {}

  /// The next call of `take` belongs to `x`, and its answer goes to `to`.
  void arriving(const router::invocation* x, const router::responder* to) {
    arriving_ = x;
    respond_ = to;
  }

  [[nodiscard]] entity_watches& watches() { return *watches_; }

  /// Replies to `entities_method`.
  [[nodiscard]] std::string list(const std::string& key) const;

  void take(const detail::method& what, std::shared_ptr<const detail::Message> request);

private:
  [[nodiscard]] active_entity&
  entity_for(const detail::method& what, const detail::Message& request, time_point now);
  [[nodiscard]] bool is_itself(const std::string& caller) const {
    const auto name = registry::parse_service_name(caller);
    return name && name->interface_name == methods_.service;
  }
  void perform(active_entity& of, router::activation::output& out, time_point now);
  void clean_up();

  const detail::method_table& methods_;
  router::service_runtime& runtime_;
  router::entity_surroundings surroundings_;
  timer_tools timers_;
  const router::invocation* arriving_ = nullptr;
  const router::responder* respond_ = nullptr;
  bool cleaning_ = false;
  entity_events events_{runtime_, std::bind_front(&entity_service::perform, this)};
  std::shared_ptr<entity_watches> watches_ = std::make_shared<entity_watches>(runtime_);
  router::entity_set<active_entity> entities_;
  // Methods that wait for rows use the entities. So they end before them.
  entity_store store_;
  entity_runner runner_;
};

void entity_service::take(
  const detail::method& what, std::shared_ptr<const detail::Message> request) {
  const auto& arrived = *arriving_;
  auto asker = active_entity::asker{*respond_, arrived.form};
  if (&what == &entity_timer_method() && !is_itself(arrived.from))
    return asker.respond(
      troupe::fail(ec::unauthorized, "only an entity sets its timers"));
  const auto now = runtime_.now();
  auto& entity = entity_for(what, *request, now);
  if (!std::exchange(cleaning_, true))
    after(clean_period, [this] { clean_up(); });
  auto hash = router::has_client_key(arrived) ? hash_of_request(*request) : std::string{};
  if (const auto known = entity.asked.find(arrived.id); known != entity.asked.end()) {
    auto& asked = known->second;
    if (!hash.empty() && !asked.hash.empty() && asked.hash != hash)
      return asker.respond(router::key_reused());
    return asked.others.push_back(std::move(asker));
  }
  entity.asked.emplace(
    arrived.id, active_entity::asked_call{
                  &what, std::move(request), detail::host_of(*this).answering(),
                  std::move(hash), std::move(asker)});
  events_.handle(
    entity, now,
    [call = entity_call_of(arrived, what, entity.name(), now)](
      router::activation& to, time_point then) { return to.call(call, then); });
}

active_entity& entity_service::entity_for(
  const detail::method& what, const detail::Message& request, time_point now) {
  if (&what == &entity_timer_method())
    return entities_.at(due_timer_of(request).key(), now);
  // The generator has checked that all requests have this field.
  const auto* field
    = request.GetDescriptor()->FindFieldByNumber(static_cast<int>(timers_.key_field));
  auto scratch = std::string{};
  return entities_.at(
    request.GetReflection()->GetStringReference(request, field, &scratch), now);
}

void entity_service::perform(
  active_entity& of, router::activation::output& out, time_point now) {
  for (const auto& x : out.answers) {
    const auto node = of.asked.extract(x.to);
    const auto& call = node.mapped();
    const auto answer = [&](const active_entity::asker& to) {
      to.respond(x.reply ? decode_reply(*call.what, *x.reply, to.form) : x.reply);
    };
    answer(call.first);
    std::ranges::for_each(call.others, answer);
  }
  if (out.write)
    store_.write(of, *out.write, now);
  if (out.check)
    store_.check(of, *out.check, now);
  if (out.fetch)
    store_.fetch(of, *out.fetch, now);
  if (out.scan)
    store_.scan(of, *out.scan, now);
  entities_.changed(of);
  if (out.run)
    runner_.run(of, *out.run);
}

std::string entity_service::list(const std::string& key) const {
  auto reply = router::v1::OwnEntitiesQuery::Reply{};
  auto count = entities_.size();
  for (const auto* x : entities_.list(key, router::listed_entities_max)) {
    const auto version = x->version();
    if (x->name().key.empty() && !version) { // It has only refused calls without a key.
      --count;
      continue;
    }
    auto& row = *reply.add_entities();
    row.set_key(x->name().key);
    if (version)
      row.set_version(*version);
    row.set_calls(x->calls_count());
    row.set_last_error(x->last_exception());
  }
  reply.set_count(key.empty() ? count : reply.entities().size());
  return reply.SerializeAsString();
}

void entity_service::clean_up() {
  entities_.passivate(runtime_.now());
  cleaning_ = entities_.size() > 0;
  if (cleaning_)
    after(clean_period, [this] { clean_up(); });
}

} // namespace

router::service_definition define_entities(
  const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
  service_place place, const router::entity_config& config) {
  auto outer = std::make_shared<detail::method_table>(methods);
  outer->methods.clear();
  const auto pass_on = [&outer](const detail::method& what) {
    outer->methods.emplace_back(what).run
      = [&what](service& to, auto request, const auto&) {
          static_cast<entity_service&>(to).take(what, std::move(request));
        };
  };
  std::ranges::for_each(methods.methods, pass_on);
  pass_on(entity_timer_method());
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
          methods, make, runtime, place, config,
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
                        const router::invocation& x, const router::responder& to) {
          made->arriving(&x, &to);
          handle(x, to);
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
