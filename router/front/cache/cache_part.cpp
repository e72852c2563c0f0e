#include "actors/base/text.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/messages.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/cache/admin.pb.h"
#include "router/front/cache/purge_tracker.hpp"
#include "router/front/cache/shared_cache_io.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/proxy/gate_io.hpp"
#include "router/front/proxy/parts.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>

namespace troupe::router::front {

/// With labels: `purge_tracker::purge`. Without: `purge_tracker::confirm`. Stays in its process.
struct purge_request {
  std::vector<std::string> labels;
  std::uint64_t number = 0;
};

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::purge_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::purge_tracker::ending)

namespace troupe::router::front {

/// Runs the `purge_tracker` of a node. Has no timer while no route has a cache.
using purge_manager = caf::typed_actor<
  caf::replies_to<purge_request>::with<purge_tracker::ending>,
  // The rules have changed, or a response has asked for a purge.
  caf::reacts_to<caf::flush_atom>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// All that it points to outlives the actor.
struct purge_manager_environment {
  const actors::actor_context* context = nullptr;
  shared_cache* cache = nullptr; ///< Null: the node has no load balancer.
  data_client_actor data;
  cluster::links_actor links;
  node_id self;
};

class purge_manager_state {
public:
  static inline constexpr const char* name = "front-cache";
  using pointer = purge_manager::stateful_pointer<purge_manager_state>;
  using promise = caf::typed_response_promise<purge_tracker::ending>;

  explicit purge_manager_state(pointer self) : self_{self} {}

  void start(purge_manager_environment in);
  [[nodiscard]] promise take(const purge_request& x);
  void follow_cache();
  void tick(std::uint64_t number);

private:
  void perform(const purge_tracker::output& out);
  void read();
  void write(const purge_tracker::write& x);
  void ask(const purge_tracker::confirm_request& x);
  [[nodiscard]] catalog_access catalog(duration timeout) const {
    return {self_, in_.data, timeout};
  }
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  purge_manager_environment in_;
  purge_tracker tracker_{""};
  std::map<std::uint64_t, promise> requests_;
  std::uint64_t last_request_ = 0;
  actors::wake_timer alarm_;
};

namespace {

constexpr auto purges_key = "front/purges";

// A lease begins with its read, so a read that has waited for long is worth little.
constexpr auto purges_deadline = std::chrono::milliseconds{750};

} // namespace

void purge_manager_state::start(purge_manager_environment in) {
  in_ = std::move(in);
  tracker_ = purge_tracker{to_string(in_.self.value())};
  // An earlier manager has taken the number of the last purge with it.
  if (in_.cache != nullptr) {
    in_.cache->trust_until(time_point::min());
    in_.cache->remove({std::string{label_of_all}});
  }
}

purge_manager_state::promise purge_manager_state::take(const purge_request& x) {
  const auto request = ++last_request_;
  auto result = self_->make_response_promise<purge_tracker::ending>();
  requests_.emplace(request, result);
  perform(
    x.labels.empty() ? tracker_.confirm(request, x.number, now())
                     : tracker_.purge(request, x.labels, now()));
  return result;
}

void purge_manager_state::follow_cache() {
  if (in_.cache == nullptr)
    return;
  perform(tracker_.use_cache(in_.cache->is_used(), now()));
  perform(tracker_.purge(0, in_.cache->take_purges(), now()));
}

void purge_manager_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(tracker_.tick(now()));
}

void purge_manager_state::perform(const purge_tracker::output& out) {
  if (in_.cache != nullptr && !out.remove.empty()) {
    in_.cache->remove(out.remove);
    in_.cache->metrics().purges.add(out.remove.size());
  }
  if (in_.cache != nullptr && out.trust_until)
    in_.cache->trust_until(*out.trust_until);
  if (out.put)
    write(*out.put);
  if (out.read)
    read();
  for (const auto& x : out.confirm_requests)
    ask(x);
  for (const auto& x : out.endings)
    if (auto request = requests_.extract(x.request))
      request.mapped().deliver(x);
  alarm_.plan(self_, *in_.context->clock, out.wake_at);
}

void purge_manager_state::read() {
  catalog(purges_deadline).get(purges_key, [this](const auto& entry) {
    if (!entry)
      return perform(tracker_.failed(now()));
    // A record that is malformed begins anew, so all fronts empty their caches.
    const auto record = decode_purges(entry->value).value_or(purge_record{});
    perform(tracker_.seen(entry->version, record, now()));
  });
}

void purge_manager_state::write(const purge_tracker::write& x) {
  const auto put = put_at_version(purges_key, encode_purges(x.record), x.expected);
  catalog(purge_tracker::lease).write(purges_key, put, [this](const catalog_written& y) {
    const auto is_written = y.status == storage::catalog_status::ok;
    perform(is_written ? tracker_.written(now()) : tracker_.failed(now()));
  });
}

// A node that cannot be asked needs no handling: the purge waits for the end of its lease.
void purge_manager_state::ask(const purge_tracker::confirm_request& x) {
  auto peer = uuid{};
  if (!parse(x.node, peer))
    return;
  auto query = troupe::cache::v1::ConfirmPurge{};
  query.set_number(x.number);
  const auto request = parts::admin_request{
    parts::method_of(decltype(query)::descriptor()), parts::serialize(query),
    purge_tracker::lease};
  const auto ignore = [](const error&) {};
  const auto ask_admin = [this, x, request, ignore](const caf::strong_actor_ptr& admin) {
    self_
      ->request(caf::actor_cast<parts::admin_actor>(admin), purge_tracker::lease, request)
      .then(
        [this, x](const parts::admin_reply&) { perform(tracker_.confirmed(x, now())); },
        ignore);
  };
  self_
    ->request(
      in_.links, purge_tracker::lease, cluster::refer{node_id{peer}, parts::admin_name})
    .then(ask_admin, ignore);
}

/// The actor begins with its first message.
purge_manager::behavior_type make_purge_manager(
  purge_manager_state::pointer self, const purge_manager_environment& in) {
  actors::install_defaults(self, in.context);
  auto* state = &self->state;
  state->start(in);
  return {
    [state](const purge_request& x) { return state->take(x); },
    [state](caf::flush_atom) { state->follow_cache(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

namespace {

using troupe::cache::v1::CachesQuery;
using troupe::cache::v1::ConfirmPurge;
using troupe::cache::v1::OwnCacheQuery;
using troupe::cache::v1::PurgeCache;

// A node that takes longer is named as one that did not answer.
constexpr auto own_cache_deadline = duration{std::chrono::seconds{1}};

void prepare_cache(parts::environment& in) {
  const auto& config = in.config_of<front::config>();
  // Simulated nodes have no ports.
  if (in.loops == nullptr || !config.is_on())
    return;
  auto* cache = in.make<shared_cache>(
    config.cache_max.bytes, *in.context.clock, *in.context.metrics,
    [locator = in.locator] {
      if (const auto manager = locator->get<purge_manager>())
        caf::anon_send(manager, caf::flush_atom_v);
    });
  in.locator->put(cache);
  in.get<gates*>()->cache = cache;
}

// A node without a load balancer has a manager too, because any node can purge.
std::vector<actors::child_spec> cache_children(parts::environment& in) {
  if (in.loops == nullptr)
    return {};
  return {in.child("front-cache", [&in] {
    auto actor = in.engine->spawn(
      make_purge_manager,
      purge_manager_environment{
        &in.context, in.get<shared_cache*>(), in.get<data_client_actor>(),
        in.get<cluster::links_actor>(), in.get<cluster::stored_identity>().id});
    in.locator->put(actor); // Before the first flush, so that no wake-up is lost.
    caf::anon_send(actor, caf::flush_atom_v);
    return actor;
  })};
}

// -- rpcs

void tell_own_cache(
  const parts::rpc_context& in, const OwnCacheQuery&,
  const parts::answer<OwnCacheQuery>& to) {
  auto reply = OwnCacheQuery::Reply{};
  if (auto* cache = in.get<shared_cache*>()) {
    auto& row = *reply.mutable_cache();
    row.set_state(cache->state());
    cache->with_store([&](const page_store& x) {
      row.set_objects(x.page_count());
      row.set_bytes(x.bytes());
      row.set_bytes_max(x.bytes_max());
    });
    const auto& counts = cache->metrics();
    row.set_hits(counts.hits.value());
    row.set_stale(counts.stale.value());
    row.set_misses(counts.misses.value());
    row.set_waited(counts.waited.value());
    row.set_passed(counts.passed.value());
    row.set_evicted(counts.evicted.value());
    row.set_purges(counts.purges.value());
  }
  to(std::move(reply));
}

void gather_caches(
  const parts::rpc_context& in, const CachesQuery&,
  const parts::answer<CachesQuery>& to) {
  using answers = std::map<std::string, expected<OwnCacheQuery::Reply>>;
  const auto all = std::make_shared<answers>();
  cluster::ask_all<OwnCacheQuery>(
    in, {}, own_cache_deadline,
    [all](const std::string& node, const auto& x) { all->emplace(node, x); },
    [all, to](const error& why) {
      if (why)
        return to.fail(why);
      auto reply = CachesQuery::Reply{};
      for (const auto& [node, x] : *all)
        if (x && x->has_cache())
          (*reply.add_caches() = x->cache()).set_node(node);
        else if (!x && x.error() != ec::not_found) // An earlier version has no cache.
          reply.add_silent_nodes(node);
      to(std::move(reply));
    });
}

error append_typed_url(std::string_view url, std::vector<std::string>& labels) {
  url = url.substr(0, url.find('#'));
  if (url.ends_with('*'))
    return fail(
      ec::invalid_argument,
      "a URL stands for one page, and * is no wildcard; give the route tags, and use --tag");
  if (url.starts_with('/')) {
    append_url_labels("", url, labels);
    return {};
  }
  const auto mark = url.find("://");
  const auto scheme = lower_case(url.substr(0, mark));
  const auto rest = mark != std::string_view::npos ? url.substr(mark + 3) : "";
  const auto host = rest.substr(0, rest.find_first_of("/?"));
  if (host.empty() || (scheme != "http" && scheme != "https"))
    return fail(
      ec::invalid_argument,
      "write a whole URL, such as http://shop.example/items, or /items for all hosts");
  const auto target = rest.substr(host.size());
  append_url_labels(
    host, (target.starts_with('/') ? "" : "/") + std::string{target}, labels);
  return {};
}

template <class Query, class Done>
void ask_purge_manager(
  const parts::rpc_context& in, const parts::answer<Query>& to, const purge_request& x,
  Done done) {
  in.request<purge_manager>(to, x, [to, done](const purge_tracker::ending& y) {
    if (!y.has_failed)
      return done(y);
    to.fail(fail(
      ec::deadline_exceeded,
      "the catalog does not answer, so the purge is not confirmed; try again"));
  });
}

void purge_cache(
  const parts::rpc_context& in, const PurgeCache& x,
  const parts::answer<PurgeCache>& to) {
  auto order = purge_request{};
  for (const auto& url : x.urls())
    if (const auto wrong = append_typed_url(url, order.labels))
      return to.fail(wrong);
  for (const auto& tags : x.tags())
    append_tag_labels(tags, order.labels);
  if (x.all())
    order.labels = {std::string{label_of_all}};
  if (order.labels.empty())
    return to.fail(fail(
      ec::invalid_argument,
      "write 'front purge URL', 'front purge --tag TAG' or 'front purge --all'"));
  ask_purge_manager(in, to, order, [to](const purge_tracker::ending& y) {
    auto reply = PurgeCache::Reply{};
    reply.set_number(y.number);
    reply.set_confirmed(static_cast<std::uint32_t>(y.confirmed_count));
    reply.set_silent(static_cast<std::uint32_t>(y.silent_count));
    to(std::move(reply));
  });
}

void confirm_purge(
  const parts::rpc_context& in, const ConfirmPurge& x,
  const parts::answer<ConfirmPurge>& to) {
  ask_purge_manager(in, to, {{}, x.number()}, [to](const auto&) { to({}); });
}

// -- the commands

expected<CachesQuery> ask_caches(const parts::invocation& x) {
  if (x.arguments.size() > 1)
    return fail(ec::invalid_argument, "'front cache' takes no further argument");
  return CachesQuery{};
}

parts::shown view_caches(const CachesQuery::Reply& all, const parts::invocation&) {
  auto table = parts::empty_table("no node has a load balancer");
  const auto bytes
    = [](std::uint64_t x) { return parts::readable_bytes(static_cast<double>(x)); };
  for (const auto& x : all.caches())
    table.add(
      {{"NODE", x.node()},
       {"STATE", x.state(), x.state() == "on" ? parts::tone::good : parts::tone::warning},
       {"OBJECTS", x.objects()},
       {">MEMORY", bytes(x.bytes()) + " of " + bytes(x.bytes_max())},
       {"HITS", x.hits()},
       {"STALE", x.stale()},
       {"MISSES", x.misses()},
       {"WAITED", x.waited()},
       {"PASSED", x.passed()},
       {"EVICTED", x.evicted()},
       {"PURGES", x.purges()}});
  for (const auto& node : all.silent_nodes())
    table.notes.push_back({node + " does not answer", parts::tone::warning});
  return {parts::to_json_array(all.caches()), std::move(table)};
}

expected<PurgeCache> ask_purge(const parts::invocation& x) {
  auto result = PurgeCache{};
  if (x.arguments.size() > 1)
    result.add_urls(x.arguments[1]);
  if (x.has_flag("--tag"))
    result.add_tags(x.value_of("--tag"));
  result.set_all(x.has_flag("--all"));
  if (result.all() && result.urls_size() + result.tags_size() > 0)
    return fail(ec::invalid_argument, "--all takes neither a URL nor a tag");
  return result;
}

parts::shown view_purge(const PurgeCache::Reply& x, const parts::invocation&) {
  auto text = fmt::format(
    "purged; confirmed by {} node{}", x.confirmed(), x.confirmed() == 1 ? "" : "s");
  if (x.silent() > 0)
    text += fmt::format(
      "; {} did not answer, and can send the old pages only with strict_purges = false",
      x.silent());
  return {parts::to_json(x), parts::one_line(std::move(text))};
}

} // namespace

parts::part front_cache_part() {
  return {
    .name = "front-cache",
    .stage = parts::part_stage::member,
    .needs = {"front", "data"},
    .prepare = prepare_cache,
    .children = cache_children,
    .rpcs = {
      parts::read_only(gather_caches),
      parts::among_nodes(parts::answering(tell_own_cache)), parts::answering(purge_cache),
      parts::among_nodes(parts::answering(confirm_purge))}};
}

std::vector<action> cache_actions() {
  return {
    {.name = "cache",
     .arguments = "",
     .about = "lists the response caches of all nodes",
     .run = parts::showing(ask_caches, view_caches)},
    {.name = "purge",
     .arguments = "[URL]",
     .about = "removes a URL from the caches of all nodes, or a --tag, or --all",
     .flags = {{"--tag", "TAG"}, {"--all"}},
     .run = parts::showing(ask_purge, view_purge)}};
}

} // namespace troupe::router::front
