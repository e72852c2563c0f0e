#include "router/front/proxy/pool_io.hpp"

#include <chrono>
#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>

namespace troupe::router::front {

namespace {

constexpr auto failure_line_count = std::uint32_t{10};
constexpr auto failure_line_window = std::chrono::seconds{10};
constexpr auto logged_request_bytes_max = std::size_t{300};

// To sleep and be woken costs as much as some hundred tries.
constexpr auto lock_tries_max = 100;

server_pool::endpoint endpoint_for(const server_config& x) {
  if (const auto path = x.socket_path(); !path.empty())
    return boost::asio::local::stream_protocol::endpoint{std::string{path}};
  auto ignored = boost::system::error_code{}; // Only an unusable server has no address.
  return boost::asio::ip::tcp::endpoint{
    boost::asio::ip::make_address(x.ip, ignored), x.address.port};
}

} // namespace

server_pool::server_pool(
  const pool_environment& environment, std::string name, group_config config,
  std::shared_ptr<const tls_client> tls, std::uint64_t seed, server_pool* former)
    : environment_{environment}, name_{std::move(name)}, config_{std::move(config)},
      tls_{std::move(tls)}, sticky_{config_},
      idle_counts_(config_.servers.size()), group_{succeed(former, seed)},
      failure_lines_{failure_line_count, failure_line_window} {
  auto were_down = former != nullptr ? former->down_names() : std::set<std::string>{};
  if (former != nullptr)
    former_ = former->weak_from_this();
  for (std::size_t i = 0; i < config_.servers.size(); ++i) {
    endpoints_.push_back(endpoint_for(config_.servers[i]));
    metrics_.emplace_back(environment.metrics, name_, config_.servers[i]);
    show_health(i);
    note_health( // Its name may have another address now, or none.
      i, !were_down.contains(metrics_[i].name),
      config_.servers[i].is_unusable ? "its name is unknown, or tls_ca cannot be read"
                                     : "");
  }
  for (const auto& x : metrics_)
    were_down.erase(x.name);
  tell_noted();
  withdraw(were_down);
}

std::set<std::string> server_pool::down_names() const {
  auto result = std::set<std::string>{};
  const auto held = lock();
  for (std::size_t i = 0; i < metrics_.size(); ++i)
    if (!is_used(i))
      result.insert(metrics_[i].name);
  return result;
}

// Otherwise each address that a name has ever had would stay in the registry.
void server_pool::withdraw(const std::set<std::string>& down) const {
  if (environment_.health_changed)
    for (const auto& x : down)
      environment_.health_changed(server_health_news{x, true});
}

server_group server_pool::succeed(server_pool* former, std::uint64_t seed) const {
  const auto now = environment_.clock.now();
  if (former == nullptr)
    return {config_, seed, nullptr, now};
  former->retire();
  const auto held = former->lock();
  return {config_, seed, &former->group_, now};
}

std::unique_lock<std::mutex> server_pool::lock() const {
  for (auto i = 0; i < lock_tries_max; ++i)
    if (mutex_.try_lock())
      return {mutex_, std::adopt_lock};
  return std::unique_lock{mutex_};
}

// -- requests and health

server_group::choice server_pool::pick(const server_group::pick_options& x) {
  const auto held = lock();
  // The room belongs to those whose turn is on its way to their threads.
  if (waiting_.is_in_round() && !x.has_turn)
    return {server_group::refusal::busy};
  if (config_.strategy == group_strategy::weighted_least_connections)
    for (std::size_t i = 0; i < idle_counts_.size(); ++i)
      group_.idle_connections_are(i, idle_count(i));
  return group_.pick(x);
}

void server_pool::ended(
  server_request x, server_group::outcome how, std::string_view cause) {
  const auto server = x.server;
  const auto now = environment_.clock.now();
  auto held = lock();
  const auto was_up = group_.is_up(server);
  if (group_.ended(std::move(x), how, now))
    failures_.gone_down.insert(server);
  if (how == server_group::outcome::failed)
    failures_.servers.insert(server);
  note_health(server, was_up, cause);
  // Its requests have waited longer, for the same servers. It never takes our lock.
  if (const auto former = former_.lock()) {
    const auto also_held = former->lock();
    former->begin_round();
  }
  begin_round();
  tell_health(std::move(held));
}

void server_pool::probed(std::size_t server, bool passed, std::string_view cause) {
  auto held = lock();
  const auto was_up = group_.is_up(server);
  group_.probed(server, passed, environment_.clock.now());
  if (!passed)
    failures_.servers.insert(server);
  note_health(server, was_up, cause);
  tell_health(std::move(held));
}

// The other front has told everybody already.
void server_pool::confirmed_down(std::size_t server) {
  const auto held = lock();
  group_.confirmed_down(server, environment_.clock.now());
  failures_.servers.insert(server);
  show_health(server);
}

bool server_pool::is_up(std::size_t server) const {
  const auto held = lock();
  return group_.is_up(server);
}

bool server_pool::is_used(std::size_t server) const {
  return group_.is_up(server) && !config_.servers[server].is_unusable;
}

void server_pool::note_health(std::size_t server, bool was_up, std::string_view cause) {
  const auto is_up_now = is_used(server);
  if (is_up_now == was_up || retired_)
    return;
  show_health(server);
  untold_.push_back(
    {metrics_[server].name, is_up_now, std::string{is_up_now ? "" : cause}});
}

void server_pool::tell_health(std::unique_lock<std::mutex> held) {
  if (untold_.empty())
    return;
  held.unlock();
  tell_noted();
}

void server_pool::tell_noted() {
  const auto in_order = std::lock_guard{telling_};
  auto held = lock();
  const auto news = std::exchange(untold_, {});
  held.unlock();
  for (const auto& x : news) {
    if (x.up)
      environment_.log.info("a server is up again", "group", name_, "server", x.server);
    else
      environment_.log.warn(
        "a server is down", "group", name_, "server", x.server, "why", x.cause);
    if (environment_.health_changed)
      environment_.health_changed(x);
  }
}

void server_pool::show_health(std::size_t server) {
  if (!retired_)
    metrics_[server].up->set(is_used(server) ? 1 : 0);
}

void server_pool::log_failure(
  std::size_t server, std::string_view cause, std::string_view request) {
  auto held = lock();
  const auto suppressed = failure_lines_.take(environment_.clock.now());
  held.unlock();
  if (suppressed)
    environment_.log.warn(
      "a server has failed a request", "group", name_, "server", metrics_[server].name,
      "why", cause, "request", request.substr(0, logged_request_bytes_max), "suppressed",
      *suppressed);
}

// Requests of a former pool end without telling this one.
server_pool::recent_failures server_pool::sweep() {
  const auto held = lock();
  group_.refresh();
  begin_round();
  return std::exchange(failures_, {});
}

void server_pool::retire() {
  auto held = lock();
  if (std::exchange(retired_, true))
    return;
  group_.retire();
  for (const auto& x : metrics_) // A successor measures those that it has, too.
    x.up->set(1);
  held.unlock();
  tell_noted(); // The news of a successor must come after ours.
}

std::vector<server_row> server_pool::rows() const {
  auto result = std::vector<server_row>{};
  for (std::size_t i = 0; i < config_.servers.size(); ++i) {
    const auto& x = config_.servers[i];
    const auto is_down = x.state == server_state::ready && (x.is_unusable || !is_up(i));
    result.push_back(
      {.group = name_,
       .server = metrics_[i].name,
       .state = is_down ? "down" : std::string{to_string(x.state)},
       .weight = x.weight,
       .active = group_.load(i).active(), // It is atomic.
       .failed = metrics_[i].failures->value(),
       .seconds = metrics_[i].seconds->snapshot()});
  }
  return result;
}

// -- requests that wait

std::size_t
server_pool::join(boost::asio::io_context& context, std::weak_ptr<pool_member> member) {
  const auto held = lock();
  threads_.push_back({&context, std::move(member)});
  return threads_.size() - 1;
}

std::uint64_t server_pool::wait(std::size_t thread, std::optional<std::size_t> bound) {
  const auto held = lock();
  if (waiting_.size() >= config_.queue_max)
    return 0;
  const auto result = waiting_.add(thread, bound);
  begin_round(); // Another thread may have made room since `pick`.
  return result;
}

void server_pool::stop_waiting(std::uint64_t ticket) {
  const auto held = lock();
  waiting_.remove(ticket);
}

void server_pool::begin_round() {
  if (waiting_.begin_round())
    pass_turn();
}

// Also a turn of the calling thread is posted, because the caller is in the middle of a request.
void server_pool::pass_turn() {
  const auto turn
    = waiting_.next_turn([this](auto bound) { return group_.has_room(bound); });
  if (!turn)
    return;
  const auto& to = threads_[turn->thread];
  boost::asio::post(
    *to.context, [self = shared_from_this(), member = to.member, ticket = turn->ticket] {
      if (const auto alive = member.lock())
        alive->take_turn(ticket);
      const auto held = self->lock();
      self->pass_turn();
    });
}

} // namespace troupe::router::front
