#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/node_values.hpp"
#include "cluster/keys/issuer_file.hpp"
#include "router/issuers/admin.pb.h"
#include "router/issuers/fetcher_io.hpp"
#include "router/issuers/parts.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <sstream>
#include <utility>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

namespace {

void prepare_fetcher(parts::environment& in) {
  auto gate = in.get<std::shared_ptr<cluster::client_gate>>();
  if (!gate || in.loops == nullptr) // Simulated nodes reach no provider.
    return;
  in.make<key_fetcher>(fetcher_environment{
    &in.context, std::move(gate), in.get<disk*>(), parts::alerts_of(*in.locator),
    in.get<parts::own_name>().text, in.config_of<cluster::token_config>()});
}

/// Returns a line for each source that gives no keys before `end`.
std::string try_sources(
  const parts::environment& node, const std::vector<key_source>& sources,
  time_point end) {
  const auto* clock = node.context.clock;
  const auto client = actors::make_web_client();
  auto config = node.config_of<cluster::token_config>();
  const auto configured = config.keys_deadline;
  auto result = std::string{};
  auto left = static_cast<int>(sources.size());
  for (const auto& x : sources) { // A silent one must leave time for the others.
    const auto share
      = std::chrono::ceil<std::chrono::milliseconds>((end - clock->now()) / left--);
    config.keys_deadline = std::clamp(share, std::chrono::milliseconds{1}, configured);
    const auto problem
      = problem_of(fetch_keys(*client, x, config, [=] { return clock->now() > end; }), x);
    if (!problem.empty())
      result.append("the issuer ")
        .append(x.name)
        .append(" gives no keys: ")
        .append(problem)
        += '\n';
  }
  return result;
}

using trial_actor = caf::typed_actor<
  // Returns the result of `try_sources`, and ends.
  caf::replies_to<caf::get_atom>::with<std::string>>;

trial_actor::behavior_type make_trial(
  trial_actor::pointer self, const parts::environment* node,
  const std::vector<key_source>& sources, time_point end) {
  actors::install_defaults(self, &node->context);
  return {[=](caf::get_atom) {
    self->quit();
    return try_sources(*node, sources, end);
  }};
}

void try_issuers(
  const parts::rpc_context& in, const v1::TryIssuers& x,
  const parts::answer<v1::TryIssuers>& to) {
  const auto issuers = cluster::parse_issuer_file(x.text(), "line");
  if (!issuers)
    return to.fail(issuers.error());
  if (in.node->loops == nullptr)
    return to({});
  // 'issuers set' needs the rest of the time for the catalog.
  const auto end = in.node->context.clock->now()
                   + std::min<duration>(in.deadline / 2, std::chrono::seconds{10});
  const auto trial = in.node->engine->spawn<caf::detached>(
    make_trial, in.node, sources_of(*issuers), end);
  in.self->request(trial, in.deadline, caf::get_atom_v)
    .then(
      [to](const std::string& problems) {
        auto reply = v1::TryIssuers::Reply{};
        auto lines = std::istringstream{problems};
        for (auto line = std::string{}; std::getline(lines, line);)
          reply.add_problems(line);
        to(std::move(reply));
      },
      to.failed());
}

error check_issuers_ca(const config_set& config) {
  const auto& path = config.of<cluster::token_config>().ca_file;
  if (path.empty())
    return {};
  const auto text = actors::read_regular_file("tokens.ca_file", path);
  if (!text)
    return fail(ec::invalid_config, sentence_of(text.error()));
  if (const auto why = refuse_utf16(*text, path))
    return fail(ec::invalid_config, "tokens.ca_file: " + sentence_of(why));
  if (!has_substring(*text, "CERTIFICATE-----"))
    return fail(
      ec::invalid_config, "tokens.ca_file: " + path + " has no certificate in PEM");
  return {};
}

} // namespace

void issuer_warnings(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(std::vector<std::string>)>& done) {
  const auto issuers = cluster::parse_issuer_file(text, "line");
  if (!issuers || sources_of(*issuers).empty())
    return done({});
  auto query = v1::TryIssuers{};
  query.set_text(text);
  in.ask(query, [done](const expected<v1::TryIssuers::Reply>& x) {
    auto result = std::vector<std::string>{};
    if (x)
      result.assign(x->problems().begin(), x->problems().end());
    else
      result.push_back("the keys were not fetched: " + sentence_of(x.error()));
    done(std::move(result));
  });
}

parts::part issuers_part() {
  return {
    .name = "issuers",
    .stage = parts::part_stage::member,
    .needs = {"keys"},
    .prepare = prepare_fetcher,
    .rpcs = {parts::answering(try_issuers)},
    .check_files = check_issuers_ca};
}

} // namespace troupe::router
