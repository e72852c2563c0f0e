/// One client of the SQL port: its socket, its login, and the commands that need no
/// server. Runs on the loop of the port.
#pragma once

#include "actors/base/time.hpp"
#include "actors/net/socket_stream_io.hpp"
#include "router/sql/port/executor_io.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/upload.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/ip/tcp.hpp>

namespace troupe::router {

class sql_clients;

class sql_client final : public socket_stream_owner,
                         public sql_executor_owner,
                         public std::enable_shared_from_this<sql_client> {
public:
  /// @param number its own in the process.
  sql_client(sql_clients& all, std::uint32_t number, std::string address);

  void start(boost::asio::ip::tcp::socket socket);

  /// Refuses the client.
  void refuse(boost::asio::ip::tcp::socket socket, const sql_error& why);

  /// Closes the connection when no command and no transaction is in progress.
  void leave();
  void close();

  /// Closes it if the client takes too long.
  void check(time_point now);

  [[nodiscard]] std::uint32_t number() const { return number_; }

  /// Null before the login.
  [[nodiscard]] const sql_executor* executor() const { return executor_.get(); }

private:
  enum class phase : std::uint8_t {
    login,     // Expects packets of the login.
    checking,  // Waits for the account.
    ready,     // Expects a command.
    executing, // Waits for the executor.
    closed,
  };

  void readable() override;
  void output_moved() override;
  void broken() override { close(); }

  void reply(std::string_view bytes) override;
  [[nodiscard]] std::size_t unsent_bytes() const override {
    return stream_.unsent_bytes();
  }
  void executed() override;
  void wants_upload() override { process(); }
  void kill(std::string_view statement) override;
  void end(const sql_error* why) override;

  [[nodiscard]] bool look_for_tls();
  void process();
  [[nodiscard]] bool take_some();
  [[nodiscard]] bool upload();
  void take_login(std::string_view payload);
  void take_command(std::string payload, std::size_t size);
  void look_up_account(bool must_be_new);
  void take_account(const sql_account& x, bool is_new);
  void begin_session(sql_credentials credentials, bool uses_slaves);
  void reply_ok();

  sql_clients& all_;
  std::uint32_t number_;
  std::string address_;
  socket_stream stream_;
  phase phase_ = phase::login;
  sql_input input_;
  sql_client_login login_;
  std::shared_ptr<sql_executor> executor_;
  std::uint8_t last_number_ = 0;                         // Of the client's packets.
  std::shared_ptr<const tls_certificates> certificates_; // Null without TLS.
  bool may_ask_for_tls_ = false;
  time_point moved_at_; // The last input or output.
  bool is_processing_ = false;
  bool is_leaving_ = false;
  bool is_logged_in_ = false;
};

} // namespace troupe::router
