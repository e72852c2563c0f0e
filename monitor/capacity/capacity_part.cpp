#include "actors/base/config.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "monitor/capacity/capacity.pb.h"
#include "monitor/capacity/capacity_actor.hpp"
#include "monitor/stats/parts.hpp"
#include "registry/admin.pb.h"
#include "router/calls/service_client.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <numeric>
#include <set>
#include <string>
#include <utility>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using namespace capacity::v1;
using parts::tone;

constexpr auto threshold_flag = std::string_view{"--threshold"};
constexpr auto threshold_max = duration{1h};

// A link gives an rpc up after a minute (`link.call_age_max`).
constexpr auto answer_max = duration{45s};

using capacity_pointer = capacity_environment::pointer;

void find_service(
  capacity_pointer self, const actors::directory& names, const std::string& service,
  duration deadline, const parts::receiver<service_info>& done) {
  using query = registry::v1::ServicesQuery;
  parts::ask_admin(
    self, names, query{}, deadline, [service, done](const expected<query::Reply>& x) {
      if (!x)
        return done(x.error());
      auto result = service_info{};
      for (const auto& row : x->providers())
        if (row.service() == service && row.state() == "ready" && row.weight() > 0)
          result.instances.push_back({row.node(), row.id(), row.weight()});
      for (const auto& row : x->consumers())
        if (row.service() == service)
          result.consumers.push_back(row.id());
      done(std::move(result));
    });
}

void find_load(
  capacity_pointer self, const actors::directory& names, const LoadQuery& query,
  duration deadline, const parts::receiver<instance_load>& done) {
  parts::ask_admin(
    self, names, query, deadline, [done](const expected<LoadQuery::Reply>& x) {
      if (!x)
        return done(x.error());
      auto result = instance_load{x->executed(), std::nullopt};
      if (x->has_response_seconds())
        result.response_time = std::chrono::duration_cast<duration>(
          std::chrono::duration<double>{x->response_seconds()});
      done(result);
    });
}

capacity_environment environment_of(const parts::environment& in) {
  auto result = capacity_environment{};
  result.context = &in.context;
  result.find_service = [names = in.names](
                          capacity_pointer self, const std::string& service,
                          duration deadline, const parts::receiver<service_info>& done) {
    find_service(self, *names, service, deadline, done);
  };
  result.find_load
    = [names = in.names](
        capacity_pointer self, const std::string& service, const service_instance& of,
        const std::vector<std::string>& consumers, duration deadline,
        const parts::receiver<instance_load>& done) {
        auto query = LoadQuery{};
        query.set_service(service);
        query.set_provider(of.node);
        query.set_provider_id(of.id);
        for (const auto& id : consumers)
          query.add_consumer_ids(id);
        find_load(self, *names, query, deadline, done);
      };
  result.registry = in.get<registry::registry_actor>();
  result.router = in.get<const router::service_client_environment*>()->router;
  result.journal = in.get<journal_actor>();
  return result;
}

std::vector<actors::child_spec> capacity_children(parts::environment& in) {
  const auto start
    = [&in] { return in.engine->spawn(make_capacity, environment_of(in)); };
  return {in.child("capacity", start)};
}

// -- the load

/// The calls of `service` that this node has executed.
std::uint64_t
executed_calls(const metrics_registry& metrics, const std::string& service) {
  auto result = std::uint64_t{0};
  for (const auto& family : metrics.snapshot())
    if (family.name == "troupe_router_provider_calls_total")
      for (const auto& sample : family.samples)
        if (const auto label = sample.labels.find("service");
            label != sample.labels.end() && label->second == service)
          result += std::get<std::uint64_t>(sample.value);
  return result;
}

void own_load(
  const parts::rpc_context& in, const OwnLoadQuery& x,
  const parts::answer<OwnLoadQuery>& to) {
  const auto actor = in.get<capacity_actor>();
  const auto executed = executed_calls(*in.node->context.metrics, x.service());
  in.self->request(actor, in.deadline, response_time_query{x.service(), x.provider()})
    .then(
      [to, executed](const response_time_reply& found) {
        auto reply = OwnLoadQuery::Reply{};
        reply.set_executed(executed);
        if (found.average)
          reply.set_response_seconds(to_seconds(*found.average));
        to(std::move(reply));
      },
      to.failed());
}

struct load_sum {
  expected<std::uint64_t> executed
    = fail(ec::unreachable, "the provider does not answer");
  std::vector<double> response_times;
};

void load(
  const parts::rpc_context& in, const LoadQuery& x, const parts::answer<LoadQuery>& to) {
  auto ids = std::set<std::string>{x.consumer_ids().begin(), x.consumer_ids().end()};
  ids.insert(x.provider_id());
  const auto all
    = parts::gathering<load_sum>::make(ids.size(), [to](const load_sum& sum) {
        if (!sum.executed)
          return to.fail(sum.executed.error());
        auto reply = LoadQuery::Reply{};
        reply.set_executed(*sum.executed);
        const auto& times = sum.response_times;
        if (!times.empty())
          reply.set_response_seconds(
            std::accumulate(times.begin(), times.end(), 0.0)
            / static_cast<double>(times.size()));
        to(std::move(reply));
      });
  auto query = OwnLoadQuery{};
  query.set_service(x.service());
  query.set_provider(x.provider());
  for (const auto& id : ids) {
    auto node = uuid{};
    static_cast<void>(parse(id, node)); // A nil id is not found.
    cluster::ask_peer(
      in, node_id{node}, query, in.deadline / 2,
      [all,
       is_provider = id == x.provider_id()](const expected<OwnLoadQuery::Reply>& found) {
        if (is_provider)
          all->state.executed = found ? expected<std::uint64_t>{found->executed()}
                                      : expected<std::uint64_t>{found.error()};
        if (found && found->has_response_seconds())
          all->state.response_times.push_back(found->response_seconds());
        all->one_less();
      });
  }
}

// -- probes

void probe(
  const parts::rpc_context& in, const ProbeCapacity& x,
  const parts::answer<ProbeCapacity>& to) {
  auto request
    = probe_capacity{x.service(), std::nullopt, in.who.empty() ? x.author() : in.who};
  if (x.threshold_ns() > 0)
    request.threshold = duration{x.threshold_ns()};
  in.request<capacity_actor>(to, std::move(request), [to](caf::ok_atom) { to({}); });
}

CapacityRow row_of(const probe_status& x) {
  auto result = CapacityRow{};
  result.set_service(x.service);
  result.set_node(x.node);
  result.set_instances(x.instances);
  result.set_state(x.failed ? "failed" : x.found ? "done" : "running");
  if (x.failed)
    result.set_error(sentence_of(x.failed));
  if (x.found) {
    result.set_reached(x.found->reached);
    result.set_per_second(x.found->per_second);
    result.set_low_per_second(x.found->low_per_second);
    result.set_high_per_second(x.found->high_per_second);
    result.set_instance_per_second(x.found->instance_per_second);
    result.set_threshold_seconds(to_seconds(x.found->threshold));
    result.set_usual_seconds(to_seconds(x.found->usual));
  }
  for (const auto& step : x.steps) {
    auto& row = *result.add_steps();
    row.set_share(step.share);
    if (step.length > duration{})
      row.set_per_second(static_cast<double>(step.calls) / to_seconds(step.length));
    row.set_response_seconds(to_seconds(step.response_time));
  }
  return result;
}

void show(
  const parts::rpc_context& in, const CapacityQuery&,
  const parts::answer<CapacityQuery>& to) {
  in.request<capacity_actor>(to, list_probes{}, [to](const probe_list& x) {
    auto reply = CapacityQuery::Reply{};
    for (const auto& each : x.probes)
      *reply.add_probes() = row_of(each);
    to(std::move(reply));
  });
}

// -- the command

std::string rate(double x) {
  return parts::readable_number(x < 100 ? std::round(x * 10) / 10 : std::round(x));
}

parts::text_table capacity_table(const std::vector<CapacityRow>& rows) {
  auto result = parts::text_table{
    {{"SERVICE"}, {"CAPACITY"}, {"RANGE"}, {"INSTANCES", true}, {"RESPONSE TIME"}},
    {},
    "this node has probed no service; 'capacity probe SERVICE' does"};
  for (const auto& x : rows) {
    auto row = std::vector<parts::table_cell>{{x.service()}};
    if (x.state() == "running")
      row.push_back({"running, step " + std::to_string(x.steps_size()), tone::warning});
    else if (x.state() == "failed")
      row.push_back({x.error(), tone::bad});
    else
      row.push_back(
        {(x.reached() ? "" : "at least ") + rate(x.per_second()) + " per second"});
    const auto is_done = x.state() == "done";
    row.push_back(
      {is_done && x.reached()
         ? rate(x.low_per_second()) + " to " + rate(x.high_per_second())
         : ""});
    row.push_back({std::to_string(x.instances())});
    row.push_back(
      {is_done ? parts::readable_seconds(x.usual_seconds()) + ", threshold "
                   + parts::readable_seconds(x.threshold_seconds())
               : ""});
    result.rows.push_back(std::move(row));
  }
  return result;
}

error run_capacity(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  if (x.arguments.empty()) {
    in.ask(CapacityQuery{}, [to](const expected<CapacityQuery::Reply>& y) {
      if (y)
        to(parts::shown{
          parts::to_json_array(y->probes()),
          capacity_table({y->probes().begin(), y->probes().end()})});
      else
        to(y.error());
    });
    return {};
  }
  if (x.arguments.front() != "probe" || x.arguments.size() != 2)
    return fail(ec::invalid_argument, "use 'capacity probe SERVICE', or 'capacity'");
  auto question = ProbeCapacity{};
  question.set_service(x.arguments[1]);
  question.set_author(x.user);
  if (x.has_flag(threshold_flag)) {
    const auto threshold = parse_duration(x.value_of(threshold_flag));
    if (!threshold)
      return threshold.error();
    if (auto wrong = check_range(threshold_flag, *threshold, 1us, threshold_max))
      return wrong;
    question.set_threshold_ns(threshold->count());
  }
  in.ask(question, [in, to, service = x.arguments[1]](const auto& begun) {
    if (!begun)
      return to(begun.error());
    in.self
      ->request(
        in.get<capacity_actor>(), in.deadline,
        await_probe{service, std::min(in.deadline * 3 / 4, answer_max)})
      .then(
        [to](const probe_status& ended) {
          const auto row = row_of(ended);
          if (ended.failed)
            to(ended.failed);
          else
            to(parts::shown{parts::to_json(row), capacity_table({row})});
        },
        [to](const error& why) { to(why); });
  });
  return {};
}

} // namespace

parts::part capacity_part() {
  return {
    .name = "capacity",
    .stage = parts::part_stage::member,
    .needs = {"journal", "router"},
    .restarts_with = {"journal"},
    .children = capacity_children,
    .rpcs
    = {parts::answering(probe), parts::read_only(show),
       parts::read_only(load), parts::read_only(own_load)},
    .commands
    = {{.name = "capacity",
        .parameters = {{"ACTION"}, {"SERVICE", "service"}},
        .flags = {{threshold_flag, "TIME"}},
        .about = "estimate how many calls per second a service can execute",
        .details
        = "capacity probe SERVICE   begins a probe while the service is in use\n"
          "capacity                 shows the probes that this node has made\n"
          "A probe moves ever more calls from the other instances to one, until its response "
          "time is 4 times the usual one, or --threshold. It takes 20 s to 2 min; the weight "
          "is then as before, even if this node dies. The shell waits up to 45 s for the "
          "result, with --timeout 1min; 'journal --kind capacity' has it, too.",
        .effect = parts::command_effect::cluster,
        .run = run_capacity}},
  };
}

} // namespace troupe::monitor
