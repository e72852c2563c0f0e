#include "router/actors/outbox/subscribe.hpp"

#include "router/actors/outbox/subscription.hpp"
#include "router/data/catalog_request.hpp"

#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

constexpr auto subscribe_deadline = duration{5s};
constexpr auto subscribe_again_after = duration{1s};

/// A subscription on its way into the catalog.
struct subscription_entry {
  service_runtime& runtime;
  logger log;
  std::string service;
  std::string key;
  std::string value;

  /// Writes it unless it exists, because each provider of the service does the same.
  void ensure() const {
    runtime.read(
      read_catalog(storage::catalog_get{key}, subscribe_deadline),
      [self = *this](const expected<data_reply>& x) {
        const auto found = catalog_reply_of(x);
        if (!found)
          self.try_again(found.error());
        else if (found->entries.empty() || found->entries[0].value != self.value)
          self.put();
      });
  }

  void put() const {
    runtime.write(
      write_catalog(
        subscription_prefix, storage::catalog_put{key, value, {}}, subscribe_deadline),
      [self = *this](const expected<data_reply>& x) {
        if (const auto done = catalog_reply_of(x); !done)
          self.try_again(done.error());
      });
  }

  void try_again(const error& why) const {
    log.warn(
      "a subscription cannot be stored yet", "service", service, "entry", key, "why",
      sentence_of(why));
    runtime.after(subscribe_again_after, [self = *this] { self.ensure(); });
  }
};

} // namespace

void subscribe(service_runtime& runtime, const event_subscriber& who, const logger& log) {
  const auto& served_as = who.served_as;
  // The groups of an entity share its state, so only one of them may get an event.
  const auto name = served_as.empty() || who.entity_field != 0
                      ? who.service
                      : served_as.substr(0, served_as.find(':'));
  const auto target = served_as.empty() || served_as == name ? "" : "@" + served_as;
  const auto ensure = [&](std::string key, std::string value) {
    subscription_entry{runtime, log, who.service, std::move(key), std::move(value)}
      .ensure();
  };
  for (const auto& [event, method] : who.methods)
    ensure(subscription_key(event, name), method + target);
  if (!who.methods.empty() && who.entity_field != 0)
    ensure(entity_field_key(name), std::to_string(who.entity_field));
}

} // namespace troupe::router
