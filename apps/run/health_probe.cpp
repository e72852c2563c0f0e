#include "apps/run/health_probe.hpp"

#include <array>
#include <cerrno>
#include <cstddef>
#include <utility>

#include <unistd.h>

namespace troupe::apps {

namespace {

constexpr auto probe_bytes_max = std::size_t{16} << 10U;

} // namespace

health_probe::health_probe(
  socket_address server, std::string authority, duration interval)
    : server_{server}, authority_{std::move(authority)}, interval_{interval} {}

health_probe::~health_probe() { disconnect(); }

server_sign health_probe::look(time_point now) {
  const auto was_greeted = session_ && session_->is_greeted();
  auto works = !session_ || receive();
  const auto greets = session_ && session_->is_greeted() && !was_greeted;
  const auto is_answered = check_ && check_->result() && check_->result()->answer;
  if (is_answered) {
    is_blocked_ = check_->result()->answer->status.troupe_code == "blocked";
    check_.reset();
    due_ = now + interval_;
  } else if (greets) {
    due_ = now + interval_;
  } else if (works && now >= due_) {
    // A slow greeting is worth waiting for, and that of a blocked server would say nothing.
    if (
      session_
      && (!session_->takes_calls() || (check_ && check_->result()) || (check_ && was_greeted && !is_blocked_)))
      disconnect();
    if (!check_)
      check(now);
  }
  if (!works || (session_ && !send())) {
    disconnect();
    listens_ = is_blocked_ = false;
  }
  if (!listens_)
    return server_sign::absent;
  if (is_blocked_)
    return server_sign::silent;
  if (!check_)
    return server_sign::answered;
  return greets ? server_sign::connected : server_sign::silent;
}

void health_probe::connect() {
  socket_
    = ::socket(server_.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  // The first `send` reports a failure.
  static_cast<void>(::connect(socket_, server_.get(), server_.size));
  session_ = router::grpc::grpc_session::make(authority_, probe_bytes_max, [] {});
}

void health_probe::disconnect() {
  session_.reset();
  check_.reset();
  unsent_.clear();
  if (socket_ >= 0)
    ::close(std::exchange(socket_, -1));
}

void health_probe::check(time_point now) {
  if (!session_)
    connect();
  check_ = std::make_shared<router::grpc::call>();
  check_->path = "/grpc.health.v1.Health/Check";
  router::grpc::append_grpc_message("", check_->body);
  session_->start(check_, now);
  due_ = now + interval_;
}

bool health_probe::send() {
  session_->take_output(probe_bytes_max, unsent_);
  if (unsent_.empty())
    return true;
  const auto count = ::send(socket_, unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
  if (count < 0)
    return errno == EAGAIN;
  unsent_.erase(0, static_cast<std::size_t>(count));
  listens_ = true;
  return true;
}

bool health_probe::receive() {
  auto bytes = std::array<char, probe_bytes_max>{};
  const auto count = ::recv(socket_, bytes.data(), bytes.size(), 0);
  if (count <= 0)
    return count < 0 && errno == EAGAIN;
  session_->receive({bytes.data(), static_cast<std::size_t>(count)});
  return true;
}

} // namespace troupe::apps
