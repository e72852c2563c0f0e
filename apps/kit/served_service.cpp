#include "apps/kit/served_service.hpp"

#include "apps/kit/entity_service.hpp"
#include "apps/kit/probe_host.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/kit/stored_types.hpp"

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using object_maker = std::function<std::unique_ptr<service>()>;

/// Lets the objects of `make` know their group and version.
object_maker knowing(detail::served_name name, object_maker make) {
  return [name = std::make_shared<const detail::served_name>(std::move(name)),
          make = std::move(make)] {
    struct forget {
      ~forget() { detail::name_in_creation = nullptr; }
    };
    const auto at_end = forget{};
    detail::name_in_creation = name.get();
    return make();
  };
}

void create_sample(
  const std::string& name, const object_maker& make, const service_place& place) {
  auto host = probe_host{name, place};
  try {
    static_cast<void>(create_service(host, make));
  } catch (
    ...) { // It may need a real key. Members before the exception have been declared.
    place.context->log.warn(
      "the constructor of an entity throws without a key, so some of its stored types may "
      "not be checked",
      "service", name);
  }
}

} // namespace

error check_served(const std::vector<troupe::app::served>& all) {
  auto names = std::set<std::string>{};
  for (const auto& x : all) {
    const auto& interface_name = x.methods->service;
    try {
      const auto name = detail::full_name(interface_name, detail::checked(x.as));
      if (!names.insert(name).second)
        return troupe::fail(
          ec::invalid_argument,
          fmt::format(
            "{} is served twice; remove one, or give it another group or version", name));
    } catch (const std::invalid_argument& why) {
      return troupe::fail(
        ec::invalid_argument, fmt::format("{}: {}", interface_name, why.what()));
    }
  }
  return {};
}

int refuse_app(const error& why) {
  fmt::print(stderr, "{}\n", sentence_of(why));
  return EXIT_FAILURE;
}

router::service_definition define_served(
  const troupe::app::served& x, service_place place, const service_environment& node) {
  const auto& methods = *x.methods;
  auto make = x.make;
  if (auto name = detail::full_name(methods.service, x.as); name != methods.service) {
    make = knowing({methods.service, name}, std::move(make));
    place.served_as = std::move(name);
  }
  auto result
    = methods.entity_key.empty()
        ? define_service(methods, make, place)
        : define_entities(methods, make, place, node.config->of<router::entity_config>());
  result.name = {x.as.group, methods.service, x.as.version};
  result.instances = x.options.instances;
  result.own_thread = x.options.own_thread;
  auto sample = std::function<void()>{};
  if (result.entity_field != 0)
    sample = [&methods, make, place] { create_sample(methods.service, make, place); };
  check_stored_types(result, *node.part->locator, std::move(sample));
  return result;
}

} // namespace troupe::apps
