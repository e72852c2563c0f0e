#include "router/front/proxy/plan_io.hpp"

#include "actors/net/asio_name_lookup.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::router {

namespace {

using boost::asio::ip::tcp;

error check(const front_rules& rules) {
  for (const auto& x : rules.routes)
    if (!x.new_path.empty()) {
      const auto pattern = text_pattern::compile(x.location);
      if (!pattern)
        return pattern.error();
      if (auto wrong = pattern->check(x.new_path))
        return wrong;
    }
  return {};
}

/// Looks up one server after the other.
class name_search : public std::enable_shared_from_this<name_search> {
public:
  using callback = std::function<void(expected<checked_rules_ptr>)>;

  name_search(boost::asio::io_context& context, checked_rules rules, callback done)
      : name_{context}, rules_{std::make_shared<checked_rules>(std::move(rules))},
        done_{std::move(done)}, group_{rules_->rules.groups.begin()} {}

  void next() {
    while (group_ != rules_->rules.groups.end() && found_.size() == servers().size()) {
      rules_->endpoints.emplace(group_->first, std::exchange(found_, {}));
      ++group_;
    }
    if (group_ == rules_->rules.groups.end())
      return done_(checked_rules_ptr{rules_});
    name_.find(
      servers()[found_.size()].address.host, actors::lookup_deadline,
      [self = shared_from_this()](const auto& found) { self->take(found); });
  }

private:
  [[nodiscard]] std::vector<front_server>& servers() const {
    return group_->second.servers;
  }

  void take(const actors::lookup_result& found) {
    const auto server = servers().begin() + static_cast<std::ptrdiff_t>(found_.size());
    if (!found.addresses.empty()) {
      found_.emplace_back(found.addresses.front(), server->address.port);
    } else if (server->may_be_unknown) {
      rules_->left_out.push_back(server->address);
      servers().erase(server);
    } else {
      return done_(fail(
        ec::invalid_config, "cannot find " + to_string(server->address) + " of group "
                              + group_->first + ": " + found.code.message()));
    }
    next();
  }

  actors::name_query name_;
  std::shared_ptr<checked_rules> rules_;
  callback done_;
  std::map<std::string, front_group>::iterator group_;
  std::vector<tcp::endpoint> found_; // Of this group, so far.
};

} // namespace

error check_routes(const front_rules& rules) {
  if (auto wrong = check(rules))
    return wrong;
  const auto finder = route_finder::make(rules.routes);
  return finder ? error{} : finder.error();
}

void check_rules(
  boost::asio::io_context& context, front_rules rules, name_search::callback done) {
  if (auto wrong = check(rules))
    return done(std::move(wrong));
  auto finder = route_finder::make(rules.routes);
  if (!finder)
    return done(finder.error());
  std::make_shared<name_search>(
    context, checked_rules{std::move(rules), std::move(*finder), {}}, std::move(done))
    ->next();
}

expected<checked_rules_ptr> check_rules(front_rules rules) {
  auto result = expected<checked_rules_ptr>{ec::internal};
  auto context = boost::asio::io_context{};
  check_rules(context, std::move(rules), [&](auto x) { result = std::move(x); });
  context.run();
  return result;
}

front_plan::front_plan(
  front_environment& environment, checked_rules_ptr checked, const front_plan* former)
    : checked_{std::move(checked)} {
  const auto& rules = checked_->rules;
  for (const auto& [name, config] : rules.groups) {
    const auto& endpoints = checked_->endpoints.at(name);
    auto before = std::shared_ptr<front_servers>{};
    if (former != nullptr)
      if (const auto found = former->groups_.find(name); found != former->groups_.end())
        before = found->second;
    const auto is_same
      = before && before->config() == config && before->endpoints() == endpoints;
    groups_.emplace(
      name, is_same ? before
                    : std::make_shared<front_servers>(
                      environment, name, config, endpoints, before.get()));
  }
  for (const auto& x : rules.routes) {
    auto& added = locations_.emplace_back();
    added.rule = &x;
    added.seconds = &request_seconds(environment.metrics, x);
    if (!x.group.empty())
      added.servers = groups_.at(x.group);
    added.limits = limits_of(x, former);
    if (!x.new_path.empty())
      added.pattern = *text_pattern::compile(x.location); // `check_rules` has tried it.
  }
}

std::shared_ptr<client_limits>
front_plan::limits_of(const front_route& x, const front_plan* former) const {
  if (!x.limits.any())
    return nullptr;
  if (former != nullptr)
    for (const auto& y : former->locations_)
      if (
        y.rule->host == x.host && y.rule->how == x.how && y.rule->location == x.location
        && y.rule->limits == x.limits)
        return y.limits;
  return std::make_shared<client_limits>(x.limits);
}

const front_location*
front_plan::find(std::string_view host, std::string_view path) const {
  const auto found = checked_->finder.find(host, path);
  return found != route_finder::none ? &locations_[found] : nullptr;
}

bool front_plan::uses(const std::shared_ptr<front_servers>& group) const {
  return std::ranges::any_of(groups_, [&](const auto& x) { return x.second == group; });
}

} // namespace troupe::router
