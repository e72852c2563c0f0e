#include "router/front/proxy/server_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/net/silent_peer_io.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>

#include <boost/asio/ip/tcp.hpp>

namespace troupe::router::front {

/// Probes the servers of a group: connects, and for HTTP asks for a path.
///
/// A probe has passed if the server accepts the connection, and for HTTP if it answers with
/// a status from 200 to 399. With TLS, the handshake must succeed, too.
/// Runs on the first thread of the front.
class prober {
public:
  /// @pre `servers` outlives it.
  explicit prober(upstream& servers);
  ~prober();

  /// Starts the probes that are due, and ends those that take too long.
  void sweep(time_point now);

  /// Probes the server at the next `sweep`, if servers are probed at all.
  void probe_soon(std::size_t server);

  /// Probes the server at once, and reports it as down if that fails.
  void verify(std::size_t server, time_point now);

private:
  class probe;

  std::vector<std::unique_ptr<probe>> all_; // By server.
};

/// The probes of one server.
class prober::probe final : public connection_user {
public:
  probe(upstream& servers, std::size_t server) : servers_{servers}, server_{server} {}
  ~probe() { stop(); }

  void sweep(time_point now) {
    if (connection_ != nullptr && now >= deadline_)
      fail("no answer within probe_deadline");
    const auto is_due = servers_.config().probe != probe_kind::none && now >= next_;
    if (connection_ == nullptr && is_due)
      start(now);
  }

  void hurry() { next_ = {}; }

  void verify(time_point now) {
    verifies_ = true;
    if (connection_ == nullptr)
      start(now);
  }

  void connected() override {
    if (servers_.config().probe != probe_kind::http)
      return end(true, {});
    const auto& config = servers_.config();
    auto text = "GET " + config.probe_path + " HTTP/1.1\r\n";
    append_field("Host", host(), text);
    text += "User-Agent: troupe-probe\r\nConnection: close\r\n\r\n";
    if (!connection_->send(text, true))
      server_ended();
  }

  void received(std::string_view bytes) override {
    answer_ += bytes;
    auto head = response_head{};
    const auto parsed = parse_response(answer_, {}, "GET", head);
    if (parsed.is == head_result::state::rejected)
      return fail(servers_.cause_of(server_, server_failure::malformed));
    if (parsed.is != head_result::state::complete)
      return;
    if (head.status >= 200 && head.status < 400)
      return end(true, {});
    fail("status " + std::to_string(head.status));
  }

  void request_moved() override {}
  void server_ended() override {
    fail(servers_.cause_of(server_, server_failure::broken));
  }
  void server_failed(server_failure why) override {
    connection_ = nullptr;
    if (why == server_failure::no_descriptor)
      stop();
    else
      fail(servers_.cause_of(server_, why));
  }

private:
  [[nodiscard]] std::string host() const {
    const auto& config = servers_.config();
    const auto& server = config.servers[server_];
    if (!config.probe_host.empty())
      return config.probe_host;
    if (config.tls && !config.tls_name.empty())
      return config.tls_name;
    return server.socket_path().empty() ? to_string(server.address) : "localhost";
  }

  void start(time_point now) {
    const auto& config = servers_.config();
    if (config.servers[server_].is_unusable)
      return;
    next_ = now + config.probe_interval;
    deadline_ = now + config.probe_deadline;
    connection_ = servers_.connect(server_, *this);
  }

  void stop() {
    answer_.clear();
    if (const auto connection = std::exchange(connection_, nullptr))
      connection->release(false);
  }

  void fail(std::string_view cause) { end(false, "probe: " + std::string{cause}); }

  void end(bool passed, std::string_view cause) {
    stop();
    if (std::exchange(verifies_, false) && !passed)
      return servers_.pool().confirmed_down(server_);
    if (servers_.config().probe != probe_kind::none)
      servers_.pool().probed(server_, passed, cause);
  }

  upstream& servers_;
  std::size_t server_;
  std::shared_ptr<server_connection> connection_; // Of the present probe, or null.
  std::string answer_;
  time_point next_{};
  time_point deadline_{};
  bool verifies_ = false; // What another front has found.
};

prober::prober(upstream& servers) {
  for (std::size_t i = 0; i < servers.config().servers.size(); ++i)
    all_.push_back(std::make_unique<probe>(servers, i));
}

prober::~prober() = default;

void prober::sweep(time_point now) {
  for (const auto& x : all_)
    x->sweep(now);
}

void prober::probe_soon(std::size_t server) { all_[server]->hurry(); }

void prober::verify(std::size_t server, time_point now) { all_[server]->verify(now); }

namespace {

// A request must reach a server before that closes an idle connection.
constexpr auto keep_alive_margin = std::chrono::seconds{1};

// The kernel gives up later than `peer_silence_max`, so that `check` is first, and knows the cause.
// Tunnels are many and mostly idle, so they get fewer probes.
constexpr auto request_probes = actors::tcp_probes{
  .idle = std::chrono::seconds{2}, .interval = std::chrono::seconds{1}, .count = 13};
constexpr auto tunnel_probes = actors::tcp_probes{
  .idle = std::chrono::seconds{6}, .interval = std::chrono::seconds{2}, .count = 4};

// A server that is down may be merely slow or draining, and then still answers its requests.
constexpr auto down_server_silence_max = duration{std::chrono::seconds{3}};
constexpr auto silence_check_interval = duration{std::chrono::seconds{1}};

bool is_lack_of_node(const boost::system::error_code& x) {
  const auto code = x.value();
  return code == EMFILE || code == ENFILE || code == ENOBUFS || code == ENOMEM
         || code == ENOSPC; // The last is the limit of epoll.
}

std::string_view general_cause(server_failure x) {
  switch (x) {
    case server_failure::unreachable:
      return "cannot connect";
    case server_failure::broken:
      return "it has closed the connection";
    case server_failure::late:
      return "it has taken too long";
    case server_failure::malformed:
      return "its response is not valid HTTP/1.1";
    case server_failure::no_descriptor:
      return "this node lacks file descriptors or memory";
  }
  return "?";
}

} // namespace

// -- one connection

server_connection::server_connection(upstream& all, std::size_t server)
    : all_{all}, server_{server}, socket_{all.environment_.context},
      stream_{all.environment_.poller, *this} {}

void server_connection::connect(connection_user& user) {
  user_ = &user;
  connecting_ = true;
  lease_ = actors::descriptor_lease{all_.environment_.poller.account()};
  deadline_is(all_.now() + all_.config().connect_deadline);
  socket_.async_connect(
    all_.pool().endpoint_of(server_),
    [this, self = shared_from_this(),
     all = all_.shared_from_this()](boost::system::error_code failure) {
      if (failure != boost::asio::error::operation_aborted)
        on_connect(failure);
    });
}

void server_connection::on_connect(boost::system::error_code failure) {
  lease_ = {};
  if (user_ == nullptr)
    return close();
  if (!failure)
    failure = open_stream();
  if (failure)
    return fail(
      is_lack_of_node(failure) ? server_failure::no_descriptor
                               : server_failure::unreachable,
      "cannot connect: " + failure.message());
  const auto& config = all_.config();
  if (!config.tls)
    return on_established();
  const auto& own = config.servers[server_];
  const auto host = own.socket_path().empty() ? own.address.host : std::string{};
  ssl_ = all_.pool().tls()->begin(
    config.tls_name.empty() ? host : config.tls_name, all_.servers_[server_].resumption);
  if (ssl_ == nullptr)
    return fail(server_failure::unreachable, "TLS cannot begin with this name");
  stream_.encrypt_as_client(ssl_);
  shake_hands();
}

boost::system::error_code server_connection::open_stream() {
  auto failure = boost::system::error_code{};
  if (all_.config().servers[server_].socket_path().empty()) {
    socket_.set_option(boost::asio::ip::tcp::no_delay{true}, failure);
    if (!failure && !actors::probe_idle_peer(socket_.native_handle(), request_probes))
      failure = {errno, boost::system::system_category()};
  } else { // Asio reports success if the queue of a Unix socket is full.
    socket_.remote_endpoint(failure);
    if (failure == boost::asio::error::not_connected)
      failure = boost::asio::error::try_again;
  }
  if (!failure)
    socket_.non_blocking(true, failure);
  const auto descriptor = failure ? -1 : socket_.release(failure);
  if (!failure && !stream_.open(descriptor))
    failure = boost::asio::error::no_memory;
  return failure;
}

void server_connection::shake_hands() {
  const auto in = stream_.read();
  if (in.end == actors::socket_stream::ending::broken)
    return fail(server_failure::unreachable, failure_of_stream());
  if (in.end == actors::socket_stream::ending::orderly || !in.bytes.empty())
    return fail(server_failure::unreachable, "TLS: it does not wait for a request");
  if (tls_client::is_established(ssl_))
    on_established();
  else
    stream_.await_input();
}

void server_connection::on_established() {
  connecting_ = false;
  set_deadline();
  stream_.await_input();
  user_->connected();
}

void server_connection::use(connection_user& user) {
  user_ = &user;
  has_sent_ = false;
  deadline_ = time_point::max();
  kept_until_ = time_point::max();
}

void server_connection::set_deadline() {
  if (awaits_server())
    all_.environment_.needs_sweeps();
  if (timeless_ || paused_)
    deadline_ = time_point::max();
  else if (unsent_bytes() > 0)
    deadline_is(all_.now() + all_.config().send_deadline);
  else // While the client sends, it has a time limit of its own.
    deadline_is(asked_ ? all_.now() + all_.config().read_deadline : time_point::max());
}

void server_connection::deadline_is(time_point at) {
  deadline_ = at;
  if (at != time_point::max())
    all_.environment_.needs_sweeps();
}

bool server_connection::send(std::string_view text, bool last) {
  const auto is_first = !std::exchange(has_sent_, true);
  if (write_failed_)
    return true;
  if (!stream_.send(text, {})) {
    stop_writing();
    return !(is_first && is_used_);
  }
  asked_ = last;
  set_deadline();
  return true;
}

// The failure also makes the socket readable, and the read reports the end.
void server_connection::stop_writing() {
  all_.note(server_, server_failure::broken, failure_of_stream());
  write_failed_ = true;
  asked_ = true;
  stream_.drop_output();
  set_deadline();
}

void server_connection::output_moved() {
  if (user_ == nullptr)
    return;
  const auto self = shared_from_this(); // Its user may release it.
  set_deadline();
  user_->request_moved();
}

void server_connection::output_failed() {
  if (user_ == nullptr)
    return close();
  stop_writing();
  output_moved();
}

void server_connection::broken() {
  fail(server_failure::no_descriptor, "this node needs the memory of the connection");
}

void server_connection::readable() {
  const auto self = shared_from_this(); // Its user may release it.
  if (user_ == nullptr) // Idle: the server closes it, or says what nobody has asked.
    return close();
  if (connecting_)
    return shake_hands();
  if (paused_)
    return;
  const auto in = stream_.read();
  if (in.end == actors::socket_stream::ending::broken)
    return fail(server_failure::broken, failure_of_stream());
  if (in.end == actors::socket_stream::ending::orderly) {
    if (!write_failed_)
      all_.note(server_, server_failure::broken, {});
    return user_->server_ended();
  }
  if (!in.bytes.empty()) {
    if (ssl_ != nullptr && !std::exchange(has_received_, true))
      all_.servers_[server_].resumption = tls_client::resumption_of(ssl_);
    set_deadline();
    user_->received(in.bytes);
  }
  if (stream_.is_open() && !paused_)
    stream_.await_input();
}

/// Call it directly after the read or write that has failed.
std::string server_connection::failure_of_stream() const {
  const auto code = errno;
  auto result = ssl_ != nullptr ? tls_client::failure_of(ssl_) : std::string{};
  if (result.empty())
    result = "the connection is broken: " + std::generic_category().message(code);
  return result;
}

void server_connection::pause() {
  paused_ = true;
  set_deadline();
}

void server_connection::go_on() {
  if (!std::exchange(paused_, false))
    return;
  set_deadline();
  stream_.await_input();
}

void server_connection::take_any_time() {
  timeless_ = true;
  // A Unix socket refuses, and needs none.
  static_cast<void>(actors::probe_idle_peer(stream_.descriptor(), tunnel_probes));
  set_deadline();
}

void server_connection::keep_at_most(duration announced) {
  // The upper bound keeps the sum in range.
  kept_until_
    = all_.now() - keep_alive_margin
      + std::clamp<duration>(announced, duration::zero(), std::chrono::hours{24});
}

void server_connection::release(bool keep) {
  user_ = nullptr;
  paused_ = false;
  const auto is_over = kept_until_ != time_point::max() && all_.now() >= kept_until_;
  if (!keep || write_failed_ || is_over || !all_.keep(shared_from_this()))
    return close();
  is_used_ = true;
  deadline_is(kept_until_);
}

bool server_connection::is_due(time_point now) const {
  return now >= deadline_ || (awaits_server() && now >= next_silence_check_);
}

void server_connection::check_silence(time_point now) {
  next_silence_check_ = now + silence_check_interval;
  const auto silence = actors::silence_of_peer(stream_.descriptor());
  if (
    silence >= actors::peer_silence_max
    || (silence >= down_server_silence_max && !all_.pool().is_up(server_)))
    fail(server_failure::late, "its machine does not answer");
}

void server_connection::check(time_point now) {
  if (!is_due(now))
    return;
  if (now < deadline_)
    return check_silence(now);
  if (connecting_)
    fail(server_failure::unreachable, "no connection within connect_deadline");
  else if (unsent_bytes() > 0)
    fail(server_failure::late, "it has read nothing within send_deadline");
  else
    fail(server_failure::late, "it has sent nothing within read_deadline");
}

void server_connection::fail(server_failure why, std::string_view cause) {
  const auto self = shared_from_this();
  const auto all = all_.shared_from_this();
  auto* user = std::exchange(user_, nullptr);
  close();
  if (user == nullptr)
    return;
  all->note(server_, why, cause);
  all->is_own_fault_ = why == server_failure::no_descriptor;
  user->server_failed(why);
  all->is_own_fault_ = false;
}

void server_connection::close() {
  const auto self = shared_from_this();
  user_ = nullptr;
  ssl_ = nullptr;
  deadline_ = time_point::max();
  auto ignored = boost::system::error_code{}; // The descriptor is closed in any case.
  socket_.close(ignored);
  lease_ = {};
  stream_.close();
  all_.remove(*this);
}

// -- all servers

upstream::upstream(front::environment& environment, std::shared_ptr<server_pool> shared)
    : environment_{environment}, pool_{std::move(shared)},
      servers_(config().servers.size()) {
  if (environment.probes)
    prober_ = std::make_unique<prober>(*this);
}

upstream::~upstream() = default;

server_group::choice upstream::pick(server_group::pick_options x) {
  x.now = now();
  return pool_->pick(x);
}

void upstream::ended(server_request x, server_group::outcome how) {
  auto cause = std::string_view{};
  if (how == server_group::outcome::failed && std::exchange(is_own_fault_, false))
    how = server_group::outcome::cancelled;
  if (how == server_group::outcome::failed)
    cause = cause_of(x.server, servers_[x.server].failure);
  pool_->ended(std::move(x), how, cause);
}

void upstream::note(std::size_t server, server_failure why, std::string_view cause) {
  servers_[server].failure = why;
  servers_[server].cause = cause;
}

std::string_view upstream::cause_of(std::size_t server, server_failure why) const {
  const auto& x = servers_[server];
  return x.failure == why && !x.cause.empty() ? x.cause : general_cause(why);
}

void upstream::log_failure(
  std::size_t server, server_failure why, std::string_view request) {
  if (servers_[server].failure != why)
    note(server, why, {});
  pool_->log_failure(server, cause_of(server, why), request);
}

void upstream::suspect(std::string_view server) {
  for (std::size_t i = 0; i < servers_.size(); ++i)
    if (prober_ && metrics_of(i).name == server && pool_->is_up(i))
      prober_->verify(i, now());
}

void upstream::probe_soon(std::size_t server) {
  if (prober_)
    prober_->probe_soon(server);
}

// -- requests that wait

bool upstream::wait(waiting_request& x, std::optional<std::size_t> bound) {
  if (!thread_)
    thread_ = pool_->join(environment_.context, weak_from_this());
  const auto ticket = pool_->wait(*thread_, bound);
  if (ticket == 0)
    return false;
  add_waiter(ticket, {&x, now() + config().queue_deadline});
  environment_.needs_sweeps();
  return true;
}

void upstream::stop_waiting(const waiting_request& x) {
  auto* found = find_or_null(tickets_, &x);
  if (found == nullptr)
    return;
  const auto ticket = *found;
  remove_waiter(ticket);
  pool_->stop_waiting(ticket);
}

void upstream::add_waiter(std::uint64_t ticket, waiter x) {
  waiting_.emplace(ticket, x);
  tickets_.emplace(x.which, ticket);
}

upstream::waiter upstream::remove_waiter(std::uint64_t ticket) {
  const auto result = waiting_.extract(ticket).mapped();
  tickets_.erase(result.which);
  return result;
}

// A request leaves the list while it tries, because that may destroy it.
void upstream::take_turn(std::uint64_t ticket) {
  if (!waiting_.contains(ticket))
    return;
  const auto x = remove_waiter(ticket);
  if (x.which->try_again())
    pool_->stop_waiting(ticket);
  else
    add_waiter(ticket, x);
}

// -- connections

std::shared_ptr<server_connection>
upstream::take_idle(std::size_t server, connection_user& user) {
  auto& idle = servers_[server].idle;
  while (!idle.empty()) {
    auto result = std::move(idle.back());
    idle.pop_back();
    pool_->idle_removed(server);
    if (result->deadline() == time_point::max() || now() < result->deadline()) {
      result->use(user);
      return result;
    }
    result->close();
  }
  return nullptr;
}

std::shared_ptr<server_connection>
upstream::connect(std::size_t server, connection_user& user) {
  auto result = std::make_shared<server_connection>(*this, server);
  open_.emplace(result.get(), result);
  result->connect(user);
  return result;
}

// A thread may keep its even share in any case. Otherwise the idle connections of a thread
// without clients would make the others connect for each request.
bool upstream::keep(const std::shared_ptr<server_connection>& x) {
  auto& idle = servers_[x->server()].idle;
  const auto kept_max = config().kept_connections_max;
  if (x->is_private())
    return !retired_ && kept_max > 0;
  const auto has_its_share = idle.size() * environment_.thread_count >= kept_max;
  if (retired_ || (has_its_share && pool_->idle_count(x->server()) >= kept_max))
    return false;
  idle.push_back(x);
  pool_->idle_added(x->server());
  return true;
}

void upstream::remove(server_connection& x) {
  const auto is_x = [&](const auto& y) { return y.get() == &x; };
  if (std::erase_if(servers_[x.server()].idle, is_x) > 0)
    pool_->idle_removed(x.server());
  open_.erase(&x);
}

bool upstream::sweep() {
  const auto at = now();
  auto has_deadlines = false;
  auto late = std::vector<std::shared_ptr<server_connection>>{};
  for (const auto& [_, x] : open_) {
    has_deadlines
      = has_deadlines || x->deadline() != time_point::max() || x->awaits_server();
    if (x->is_due(at))
      late.push_back(x);
  }
  for (const auto& x : late)
    x->check(at);
  // All wait equally long, so the first one is the first to give up.
  while (!waiting_.empty() && at >= waiting_.begin()->second.until) {
    auto& first = *waiting_.begin()->second.which;
    stop_waiting(first);
    first.give_up();
  }
  if (retired_ && !waiting_.empty()) // The first thread sweeps only the pools in use.
    static_cast<void>(pool_->sweep());
  if (prober_)
    prober_->sweep(at);
  return has_deadlines || !waiting_.empty();
}

void upstream::retire() {
  retired_ = true;
  prober_.reset();
  for (const auto& [_, x] : std::unordered_map{open_})
    if (x->is_idle())
      x->close();
}

void upstream::close() {
  retire();
  for (const auto& [_, x] : std::unordered_map{open_})
    x->close();
}

} // namespace troupe::router::front
