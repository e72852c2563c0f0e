// The login of a client before MySQL servers. Part of `server_client`.
#include "router/sql/port/client_io.hpp"
#include "router/sql/port/clients_io.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace troupe::sql {

void server_client::begin_mysql_login() {
  has_new_account_ = false;
  mysql_login_ = std::make_unique<mysql_login>(
    mysql_login::client{
      login_.login(), login_.challenge(), host(), stream_.is_encrypted()},
    all_.random(), [this] { return all_.login_keys().rsa(); });
  look_up_database();
}

mysql_login::info server_client::mysql_info(const sql::account& x) const {
  auto& servers = *groups_.back();
  auto& passwords = servers.passwords().known();
  const auto& user = login_.login().user;
  // The session may go on in any group, and none of them sees the client's address.
  const auto checks_hosts = std::ranges::any_of(
    all_.groups().all(), [](const auto& each) { return each.second->checks_hosts(); });
  return {
    x, has_new_account_, passwords.of(user, x.stamp),
    passwords.may_guess(user, host(), servers.now()), checks_hosts};
}

void server_client::take_mysql_account(const sql::account& x, bool is_new) {
  has_new_account_ = has_new_account_ || is_new;
  // Otherwise each login of a user of the next group would be a full one.
  if (x.hosts.empty() && groups_.size() > 1 && has_new_account_)
    return refuse_mysql_login(mysql_login_->denial());
  perform(mysql_login_->next(mysql_info(x)), x);
}

void server_client::perform(mysql_login::step next, const sql::account& account) {
  using login = mysql_login;
  if (const auto* question = std::get_if<login::ask_client>(&next)) {
    phase_ = phase::login;
    reply(sql_packet(++last_number_, question->payload));
    process();
  } else if (auto* unknown = std::get_if<login::ask_server>(&next)) {
    check_password(std::move(unknown->credentials), account);
  } else if (auto* admitted = std::get_if<login::admitted>(&next)) {
    mysql_login_.reset();
    if (admitted->is_fast)
      reply(sql_packet(++last_number_, fast_login_done));
    if (phase_ != phase::closed)
      begin_session(std::move(admitted->credentials), !account.ignores_read_only);
  } else if (const auto* refused = std::get_if<login::refused>(&next)) {
    if (refused->is_guess)
      groups_.back()->passwords().known().guessed_wrong(
        login_.login().user, host(), all_.servers().now());
    refuse_mysql_login(refused->why);
  } else if (std::holds_alternative<login::wrong_proof>(next)) {
    groups_.back()->passwords().known().guessed_wrong(
      login_.login().user, host(), all_.servers().now());
    perform(mysql_login_->next(mysql_info(account)), account);
  } else if (std::holds_alternative<login::wait_for_turn>(next)) {
    groups_.back()->passwords().wait_for_turn(
      {login_.login().user, host(), [weak = weak_from_this(), account](bool has_turn) {
         const auto self = weak.lock();
         if (!self || self->phase_ != phase::checking)
           return;
         if (has_turn)
           self->perform(self->mysql_login_->next(self->mysql_info(account)), account);
         else
           self->refuse_mysql_login(
             too_many_guesses(self->login_.login().user, self->host()));
       }});
  } else {
    look_up_account(true);
  }
}

void server_client::check_password(
  sql::credentials credentials, const sql::account& account) {
  const auto has_left = [weak = weak_from_this()] {
    const auto self = weak.lock();
    return !self || self->phase_ != phase::checking;
  };
  groups_.back()->passwords().check(
    {std::move(credentials), account.stamp, host(), has_left,
     [this, has_left, account](const password_checks::verdict& x) {
       if (has_left())
         return;
       const auto self = shared_from_this();
       if (const auto* password = std::get_if<known_password>(&x))
         perform(mysql_login_->admit(mysql_info(account), *password), account);
       else
         refuse_mysql_login(std::get<sql_error>(x));
     }});
}

void server_client::refuse_mysql_login(const sql_error& why) {
  groups_.pop_back();
  has_new_account_ = false;
  if (groups_.empty())
    refuse_login(why);
  else
    look_up_account(false);
}

} // namespace troupe::sql
