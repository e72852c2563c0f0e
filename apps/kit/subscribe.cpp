#include "apps/kit/subscribe.hpp"

#include "router/data/catalog_request.hpp"
#include "router/entities/subscription.hpp"

#include <chrono>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto catalog_deadline = duration{5s};
constexpr auto retry_after = duration{1s};

/// A subscription on its way into the catalog.
struct entry {
  router::service_runtime& runtime;
  detail::host& service;
  std::string key;
  std::string value;

  /// Writes it unless it exists, because each provider of the service does the same.
  void ensure() const {
    runtime.read(
      router::read_catalog(storage::catalog_get{key}, catalog_deadline),
      [self = *this](const expected<router::data_reply>& x) {
        const auto found = router::catalog_reply_of(x);
        if (!found)
          self.try_again(found.error());
        else if (found->entries.empty() || found->entries[0].value != self.value)
          self.put();
      });
  }

  void put() const {
    runtime.write(
      router::write_catalog(storage::catalog_put{key, value, {}}, catalog_deadline),
      [self = *this](const expected<router::data_reply>& x) {
        if (const auto done = router::catalog_reply_of(x); !done)
          self.try_again(done.error());
      });
  }

  void try_again(const error& why) const {
    service.log(
      detail::log_severity::warning, "a subscription cannot be stored yet",
      {{"entry", key}, {"why", sentence_of(why)}});
    runtime.after(retry_after, [self = *this] { self.ensure(); });
  }
};

} // namespace

void subscribe(
  router::service_runtime& runtime, const detail::method_table& methods,
  const std::string& served_as, detail::host& service) {
  // The groups of an entity share its state, so only one of them may get an event.
  const auto name = served_as.empty() || !methods.entity_key.empty()
                      ? methods.service
                      : served_as.substr(0, served_as.find(':'));
  const auto target = served_as.empty() || served_as == name ? "" : "@" + served_as;
  for (const auto& each : methods.methods)
    if (each.event) {
      const auto& event = each.request->GetDescriptor()->full_name();
      entry{runtime, service, router::subscription_key(event, name), each.name + target}
        .ensure();
      if (
        const auto* key
        = each.request->GetDescriptor()->FindFieldByName(methods.entity_key))
        entry{
          runtime, service, router::entity_field_key(name), std::to_string(key->number())}
          .ensure();
    }
}

} // namespace troupe::apps
