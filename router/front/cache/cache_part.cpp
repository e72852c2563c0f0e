#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/front/cache/admin.pb.h"
#include "router/front/cache/parts.hpp"
#include "router/front/cache/purge_manager_actor.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/proxy/gate_io.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::router::front {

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
      if (const auto keeper = locator->get<purge_manager>())
        caf::anon_send(keeper, caf::flush_atom_v);
    });
  in.locator->put(cache);
  in.get<gates*>()->cache = cache;
}

parts::admin_request confirmation_of(std::uint64_t number) {
  auto query = ConfirmPurge{};
  query.set_number(number);
  return {
    parts::method_of(ConfirmPurge::descriptor()), parts::serialize(query),
    purge_tracker::lease};
}

// A node without a load balancer has a keeper too, because any node can purge.
std::vector<actors::child_spec> cache_children(parts::environment& in) {
  if (in.loops == nullptr)
    return {};
  return {in.child("front-cache", [&in] {
    auto actor = in.engine->spawn(
      make_purge_manager, purge_manager_environment{
                            &in.context, in.get<shared_cache*>(),
                            in.get<data_client_actor>(), in.get<cluster::links_actor>(),
                            in.get<cluster::stored_identity>().id, confirmation_of});
    in.locator->put(actor); // Before the first flush, so that no wake-up is lost.
    caf::anon_send(actor, caf::flush_atom_v);
    return actor;
  })};
}

// -- questions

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
      parts::for_viewers(parts::answering(gather_caches)),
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
