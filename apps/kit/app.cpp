#include "apps/entry/entry.hpp"
#include "apps/kit/app_actors.hpp"
#include "apps/kit/app_services.hpp"
#include "apps/kit/served_service.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/kit/workload_run.hpp"
#include "apps/node/app_settings.hpp"
#include "router/balance/app_balancer.hpp"
#include "router/rules/app_mode.hpp"
#include "router/rules/app_rule.hpp"
#include "router/rules/call_filter.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <troupe/app.hpp>

namespace troupe {

namespace {

void add(const std::string& name, const pick_provider& pick) {
  router::add_balancer(
    name, [pick](const std::vector<router::target_info>& from, std::uint64_t key) {
      auto providers = std::vector<provider_facts>{};
      for (const auto& x : from)
        providers.push_back(
          {x.name, x.weight, x.active, x.response_time, x.failure_ratio});
      // An exception would end the actor that calls, which may be the node's own.
      try {
        return pick(providers, key);
      } catch (...) {
        return providers.size(); // The provider is drawn at random.
      }
    });
}

void add(const std::string& name, const check_call& check) {
  router::add_filter(name, [check](const router::filtered_call& x) {
    // An exception would end the actor of the service, with all its calls.
    try {
      const auto why = check(
        {std::string{x.service}, std::string{x.method}, std::string{x.caller},
         std::string{x.node}, x.attachments});
      return why ? apps::to_error(*why) : error{};
    } catch (...) {
      return fail(ec::internal, "the filter has thrown an exception");
    }
  });
}

void add(const std::string& name, const after_failure& decide) {
  router::add_cluster_mode(name, [decide](const router::failed_attempt& x) {
    try {
      const auto step = decide(
        {apps::to_failure(x.why).code, x.attempts, x.may_have_run, x.idempotent});
      return step == next_step::retry         ? router::next_step::retry
             : step == next_step::reply_empty ? router::next_step::reply_empty
                                              : router::next_step::fail;
    } catch (...) {
      return router::next_step::fail;
    }
  });
}

call_end end_of(const router::call_side& x) {
  return {x.service, x.node, x.host, x.tags};
}

void add(const std::string& name, const keep_provider& keep) {
  router::add_rule_type(name, [keep](const router::app_rule_call& x) {
    auto call = routed_call{std::string{x.call.method}, {}, end_of(x.caller)};
    for (const auto& field : x.call.fields)
      call.fields.emplace(field.name, field.value);
    try {
      return keep(call, end_of(x.provider), x.argument);
    } catch (...) {
      return false;
    }
  });
}

} // namespace

apps::service_maker apps::services_of(const troupe::app& x) {
  for (const auto& [name, pick] : x.balancers())
    add(name, pick);
  for (const auto& [name, check] : x.filters())
    add(name, check);
  for (const auto& [name, decide] : x.modes())
    add(name, decide);
  for (const auto& [name, keep] : x.rules())
    add(name, keep);
  return [name = x.name(), served = x.services(),
          declared = x.actors()](const apps::service_environment& node) {
    auto place = apps::service_place{
      node.self.name.value(), node.context,
      node.config->of<apps::app_settings>().of(name)};
    // Of a copy, so that the numbers of the hosts do not depend on it, and differ from these.
    place.random
      = std::make_shared<apps::shared_random>(~random_source{node.part->random}());
    place.simulated = node.part->loops == nullptr;
    place.sessions = {node.part->locator, place.simulated};
    place.actors = apps::app_actors::install(node, place, declared);
    auto result = std::vector<router::service_definition>{};
    for (const auto& each : served)
      result.push_back(apps::define_served(each, place, node));
    return result;
  };
}

int app::run(int argc, char** argv) const {
  if (const auto why = apps::check_served(served_))
    return apps::refuse_app(why);
  if (const auto why = apps::check_actors(actors_))
    return apps::refuse_app(why);
  const auto services = apps::services_of(*this);
  if (apps::wanted_services != nullptr) {
    *apps::wanted_services = services;
    return 0;
  }
  return apps::run(
    argc, argv,
    {.name = name_, .services = services, .workload = apps::workload_of(workloads_)});
}

} // namespace troupe
