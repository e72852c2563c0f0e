#include "router/front/proxy/server_io.hpp"

#include "router/front/proxy/probe_io.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

namespace troupe::router {

// -- one connection

front_connection::front_connection(front_servers& all, std::size_t server)
    : all_{all}, server_{server}, socket_{all.environment_.context},
      stream_{all.environment_.poller, *this} {}

void front_connection::connect(front_server_user& user) {
  user_ = &user;
  connecting_ = true;
  lease_ = actors::descriptor_lease{all_.environment_.poller.account()};
  deadline_ = all_.now() + all_.config().connect_deadline;
  socket_.async_connect(
    all_.endpoints_[server_],
    [this, self = shared_from_this(),
     all = all_.shared_from_this()](boost::system::error_code failure) {
      if (failure != boost::asio::error::operation_aborted)
        on_connect(!failure);
    });
}

void front_connection::on_connect(bool success) {
  connecting_ = false;
  lease_ = {};
  if (user_ == nullptr)
    return close();
  if (!success || !stream_.open(std::move(socket_)))
    return fail(server_trouble::unreachable);
  set_deadline();
  stream_.await_input();
  user_->connected();
}

void front_connection::set_deadline() {
  if (timeless_ || paused_)
    deadline_ = time_point::max();
  else if (unsent_bytes() > 0)
    deadline_ = all_.now() + all_.config().send_deadline;
  else // While the client sends, it has a time limit of its own.
    deadline_ = asked_ ? all_.now() + all_.config().read_deadline : time_point::max();
}

bool front_connection::send(std::string_view text, bool last) {
  if (!stream_.send(text, {}))
    return false;
  asked_ = last;
  set_deadline();
  return true;
}

void front_connection::output_moved() {
  if (user_ == nullptr)
    return;
  set_deadline();
  user_->request_moved();
}

void front_connection::readable() {
  const auto self = shared_from_this(); // Its user may release it.
  if (user_ == nullptr) // Idle: the server closes it, or says what nobody has asked.
    return close();
  if (paused_)
    return;
  const auto in = stream_.read();
  if (in.end == socket_stream::ending::broken)
    return fail(server_trouble::broken);
  if (in.end == socket_stream::ending::orderly)
    return user_->server_ended();
  set_deadline();
  user_->received(in.bytes);
  if (stream_.is_open() && !paused_)
    stream_.await_input();
}

void front_connection::pause() {
  paused_ = true;
  set_deadline();
}

void front_connection::go_on() {
  if (!std::exchange(paused_, false))
    return;
  set_deadline();
  stream_.await_input();
}

void front_connection::take_any_time() {
  timeless_ = true;
  set_deadline();
}

void front_connection::release(bool keep) {
  user_ = nullptr;
  deadline_ = time_point::max();
  paused_ = false;
  if (keep && all_.keep(shared_from_this()))
    is_used_ = true;
  else
    close();
}

void front_connection::check(time_point now) {
  if (now >= deadline_)
    fail(connecting_ ? server_trouble::unreachable : server_trouble::late);
}

void front_connection::fail(server_trouble why) {
  const auto self = shared_from_this();
  auto* user = std::exchange(user_, nullptr);
  close();
  if (user != nullptr)
    user->server_failed(why);
}

void front_connection::close() {
  const auto self = shared_from_this();
  user_ = nullptr;
  auto ignored = boost::system::error_code{}; // The descriptor is closed in any case.
  socket_.close(ignored);
  stream_.close();
  all_.remove(*this);
}

// -- all servers

front_servers::front_servers(
  front_environment& environment, const std::string& name, front_group config,
  std::vector<boost::asio::ip::tcp::endpoint> endpoints, const front_servers* former)
    : environment_{environment}, config_{std::move(config)},
      endpoints_{std::move(endpoints)}, sticky_{config_},
      group_{
        config_, environment.random(), former != nullptr ? &former->group_ : nullptr,
        environment.clock.now()},
      idle_(endpoints_.size()) {
  for (const auto& x : config_.servers)
    metrics_.emplace_back(environment.metrics, name, x);
  prober_ = std::make_unique<front_prober>(*this);
}

front_servers::~front_servers() = default;

server_group::choice front_servers::pick(server_group::wish x) {
  x.now = now();
  return group_.pick(x);
}

bool front_servers::wait(waiting_request& x) {
  if (waiting_.size() >= config_.queue_max)
    return false;
  waiting_.add(x, now() + config_.queue_deadline);
  return true;
}

void front_servers::ended(server_request x, server_group::outcome how) {
  const auto server = x.server;
  const auto was_up = group_.is_up(server);
  if (group_.ended(std::move(x), how, now()) && prober_)
    prober_->probe_soon(server); // It may have been the fault of the request.
  tell_health(server, was_up);
  if (waiting_.size() > 0)
    serve_waiting();
}

void front_servers::probed(std::size_t server, bool passed) {
  const auto was_up = group_.is_up(server);
  group_.probed(server, passed, now());
  tell_health(server, was_up);
}

void front_servers::suspect(const actors::address& server) {
  for (std::size_t i = 0; i < config_.servers.size(); ++i)
    if (config_.servers[i].address == server && group_.is_up(i) && prober_)
      prober_->verify(i, now());
}

// The other front has told everybody already.
void front_servers::confirmed_down(std::size_t server) {
  group_.confirmed_down(server, now());
}

void front_servers::tell_health(std::size_t server, bool was_up) {
  const auto is_up = group_.is_up(server);
  if (is_up != was_up && !retired_ && environment_.health_changed)
    environment_.health_changed(config_.servers[server].address, is_up);
}

// Later, because the caller is in the middle of a request.
void front_servers::serve_waiting() {
  if (std::exchange(will_serve_waiting_, true))
    return;
  boost::asio::post(environment_.context, [this, self = shared_from_this()] {
    will_serve_waiting_ = false;
    waiting_.try_again([this] { return group_.has_room(); });
  });
}

std::shared_ptr<front_connection>
front_servers::take_idle(std::size_t server, front_server_user& user) {
  auto& idle = idle_[server];
  if (idle.empty())
    return nullptr;
  auto result = std::move(idle.back());
  idle.pop_back();
  group_.idle_connections_are(server, idle.size());
  result->use(user);
  return result;
}

std::shared_ptr<front_connection>
front_servers::connect(std::size_t server, front_server_user& user) {
  auto result = std::make_shared<front_connection>(*this, server);
  open_.emplace(result.get(), result);
  result->connect(user);
  return result;
}

bool front_servers::keep(const std::shared_ptr<front_connection>& x) {
  auto& idle = idle_[x->server()];
  if (retired_ || idle.size() >= config_.kept_connections_max)
    return false;
  idle.push_back(x);
  group_.idle_connections_are(x->server(), idle.size());
  return true;
}

void front_servers::remove(front_connection& x) {
  auto& idle = idle_[x.server()];
  std::erase_if(idle, [&](const auto& y) { return y.get() == &x; });
  group_.idle_connections_are(x.server(), idle.size());
  open_.erase(&x);
}

void front_servers::sweep() {
  const auto at = now();
  for (const auto& [_, x] : std::unordered_map{open_})
    x->check(at);
  group_.refresh();
  waiting_.sweep(at);
  if (waiting_.size() > 0)
    serve_waiting();
  if (prober_)
    prober_->sweep(at);
  for (std::size_t i = 0; i < metrics_.size() && !retired_; ++i)
    metrics_[i].up->set(group_.is_up(i) ? 1 : 0);
}

void front_servers::retire() {
  retired_ = true;
  for (const auto& x : metrics_) // Those that are still there are soon measured again.
    x.up->set(1);
  prober_.reset();
  for (const auto& kept : std::vector{idle_})
    for (const auto& x : kept)
      x->close();
  group_.retire();
}

void front_servers::close() {
  retire();
  for (const auto& [_, x] : std::unordered_map{open_})
    x->close();
}

} // namespace troupe::router
