#include "router/front/proxy/plan_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <list>
#include <utility>

namespace troupe::router::front {

namespace {

// Stored rules do not wait longer for a name server. The front asks again.
constexpr auto stored_lookup_deadline = duration{std::chrono::seconds{2}};

/// Looks up the names of all servers, many at a time.
class name_search : public std::enable_shared_from_this<name_search> {
public:
  using callback = std::function<void(expected<checked_rules_ptr>)>;

  name_search(checked_rules rules, rules_origin origin, callback done)
      : rules_{std::make_shared<checked_rules>(std::move(rules))}, origin_{origin},
        done_{std::move(done)} {}

  void start(
    boost::asio::io_context& context,
    const std::shared_ptr<actors::name_lookup>& lookup) {
    auto& names = rules_->names;
    for (const auto& [_, group] : rules_->rules.groups)
      for (const auto& server : group.servers)
        if (server.socket_path().empty())
          names.try_emplace(server.address.host);
    next_ = names.begin();
    if (names.empty())
      return end();
    while (queries_.size() < std::min(names.size(), server_names::lookups_max))
      find_next(queries_.emplace_back(context, lookup));
  }

private:
  void find_next(actors::name_query& query) {
    const auto own = next_++;
    query.find(
      own->first,
      origin_ == rules_origin::stored ? stored_lookup_deadline : actors::lookup_deadline,
      [this, self = shared_from_this(), own, &query](const actors::lookup_result& found) {
        own->second = name_answer_of(own->first, found);
        if (++answer_count_ == rules_->names.size())
          end();
        else if (next_ != rules_->names.end())
          find_next(query);
      });
  }

  void end() {
    for (const auto& [name, group] : rules_->rules.groups)
      for (const auto& server : group.servers) {
        const auto* found = find_or_null(rules_->names, server.address.host);
        const auto is_unknown = found != nullptr && found->addresses.empty();
        if (is_unknown && origin_ == rules_origin::proposed && !server.may_be_unknown)
          return done_(fail(
            ec::invalid_config, "cannot find " + server.name() + " of group " + name
                                  + ": " + found->failure));
      }
    done_(checked_rules_ptr{rules_});
  }

  std::shared_ptr<checked_rules> rules_;
  rules_origin origin_;
  callback done_;
  std::list<actors::name_query> queries_;
  std::map<std::string, name_answer>::iterator next_;
  std::size_t answer_count_ = 0;
};

void read_authorities(checked_rules& x) {
  for (const auto& [name, group] : x.rules.groups) {
    if (!group.tls)
      continue;
    if (auto client = tls_client::of(group))
      x.tls.emplace(name, std::move(*client));
    else
      x.unreadable.push_back("group " + name + ": " + sentence_of(client.error()));
  }
}

} // namespace

error check_routes(const front::rules& rules) {
  const auto finder = route_finder::make(rules);
  return finder ? error{} : finder.error();
}

error refuse_doubts(const front::rules& rules) {
  const auto text = join(rules.doubts, "\n");
  return text.empty() ? error{} : fail(ec::invalid_config, text);
}

name_answer name_answer_of(const std::string& host, const actors::lookup_result& found) {
  auto result = name_answer{};
  for (const auto& x : found.addresses)
    result.addresses.push_back(x.to_string());
  auto is_name = boost::system::error_code{};
  boost::asio::ip::make_address(host, is_name);
  result.is_fixed = !is_name;
  if (found.addresses.empty()) {
    result.failure = found.failure;
    result.is_temporary = found.code != boost::asio::error::host_not_found;
  }
  return result;
}

void check_rules(
  boost::asio::io_context& context, front::rules rules, rules_origin origin,
  const std::shared_ptr<actors::name_lookup>& lookup, name_search::callback done) {
  if (auto wrong = origin == rules_origin::proposed ? refuse_doubts(rules) : error{})
    return done(std::move(wrong));
  auto finder = route_finder::make(rules);
  if (!finder)
    return done(finder.error());
  auto checked = checked_rules{std::move(rules), std::move(*finder)};
  if (checked.rules.real_ip)
    for (const auto& x : checked.rules.real_ip->from)
      if (auto wrong = checked.real_ip_from.add(x))
        return done(std::move(wrong));
  read_authorities(checked);
  if (origin == rules_origin::proposed && !checked.unreadable.empty())
    return done(fail(ec::invalid_config, checked.unreadable.front()));
  std::make_shared<name_search>(std::move(checked), origin, std::move(done))
    ->start(context, lookup);
}

expected<checked_rules_ptr> check_rules(
  front::rules rules, rules_origin origin,
  const std::shared_ptr<actors::name_lookup>& lookup) {
  auto result = expected<checked_rules_ptr>{ec::internal};
  auto context = boost::asio::io_context{};
  check_rules(
    context, std::move(rules), origin, lookup, [&](auto x) { result = std::move(x); });
  context.run();
  return result;
}

shared_plan::shared_plan(
  const pool_environment& environment, checked_rules_ptr rules, const server_names& names,
  random_source& random, const shared_plan* former)
    : checked{std::move(rules)} {
  for (const auto& [name, written] : checked->rules.groups) {
    auto config = names.resolved(written);
    const auto tls = find_or(checked->tls, name);
    for (auto& x : config.servers)
      x.is_unusable = x.is_unusable || (config.tls && !tls);
    const auto before = former != nullptr ? find_or(former->pools, name) : nullptr;
    const auto is_same = before && before->config() == config && before->tls() == tls;
    pools.emplace(
      name, is_same ? before
                    : std::make_shared<server_pool>(
                      environment, name, std::move(config), tls, random(), before.get()));
  }
  if (former != nullptr)
    for (const auto& [name, pool] : former->pools)
      if (!pools.contains(name)) {
        pool->retire();
        pool->withdraw(pool->down_names());
      }
}

plan::plan(front::environment& environment, const shared_plan& shared, const plan* former)
    : checked_{shared.checked} {
  const auto& rules = checked_->rules;
  for (const auto& [name, pool] : shared.pools) {
    const auto before = former != nullptr ? find_or(former->groups_, name) : nullptr;
    const auto is_same = before && &before->pool() == pool.get();
    groups_.emplace(
      name, is_same ? before : std::make_shared<upstream>(environment, pool));
  }
  for (const auto& x : rules.routes) {
    auto& added = locations_.emplace_back();
    added.rule = &x;
    added.seconds = &request_seconds(environment.metrics, x);
    if (!x.group.empty())
      added.servers = groups_.at(x.group);
  }
}

std::string plan::client_of(std::string_view peer, const request_head& head) const {
  const auto& proxies = checked_->real_ip_from;
  const auto& table = *rules().real_ip;
  return proxies.contains(peer)
           ? client_behind(proxies, peer, head, {table.field, table.is_recursive})
           : std::string{peer};
}

bool plan::uses(const std::shared_ptr<upstream>& group) const {
  return std::ranges::any_of(groups_, [&](const auto& x) { return x.second == group; });
}

} // namespace troupe::router::front
