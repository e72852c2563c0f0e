#include "router/sql/port/branch_io.hpp"

#include "router/sql/port/dispatcher_io.hpp"

#include <utility>

namespace troupe::sql {

namespace {

sql::credentials credentials_at(const sql::servers& servers, const login_info& login) {
  auto result = login.credentials;
  result.address = servers.checks_hosts() ? login.host : std::string{};
  return result;
}

} // namespace

branch::branch(
  sql::dispatcher& dispatcher, executor_owner& client, sql::servers& servers,
  std::string group, const login_info& login)
    : dispatcher_{dispatcher}, client_{client}, servers_{servers},
      group_{std::move(group)}, executor_{std::make_shared<sql::executor>(
                                  servers, *this, credentials_at(servers, login),
                                  login.uses_slaves, client_session{login.start})} {}

void branch::pass_directly(std::string_view payload, std::size_t size) {
  mode_ = mode::direct;
  executor_->execute(payload, size);
}

void branch::pass(
  std::string_view payload, std::size_t size, std::function<void()> done) {
  mode_ = mode::passing;
  passed_ = std::move(done);
  executor_->execute(payload, size);
}

void branch::ask(
  std::string_view payload, std::size_t bytes_max, answer_callback done,
  bool is_of_client) {
  mode_ = mode::asking;
  is_of_client_ = is_of_client;
  answered_ = std::move(done);
  answer_.emplace();
  bytes_max_ = bytes_max;
  executor_->execute(payload, payload.size());
}

void branch::interrupt(bool with_connection) {
  if (mode_ != mode::asking || is_of_client_)
    executor_->interrupt(with_connection);
}

void branch::reply(std::string_view bytes) {
  if (mode_ == mode::direct)
    return client_.reply(bytes);
  if (mode_ == mode::passing)
    return dispatcher_.shared_from_this()->take_answer(bytes);
  if (answer_ && bytes.size() <= bytes_max_ - answer_->size()) {
    answer_->append(bytes);
  } else if (answer_) {
    answer_.reset();
    executor_->interrupt(false);
  }
}

void branch::executed() {
  if (mode_ == mode::direct)
    return client_.executed();
  const auto alive = dispatcher_.shared_from_this();
  if (mode_ == mode::passing)
    std::exchange(passed_, {})();
  else
    std::exchange(answered_, {})(std::exchange(answer_, std::nullopt));
}

void branch::end(const sql_error* why) {
  dispatcher_.shared_from_this()->end(why, answered_ != nullptr);
}

} // namespace troupe::sql
