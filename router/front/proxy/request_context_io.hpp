/// Handles one HTTP request in the load balancer, from its headers to its line in the access log.
/// The context follows the routes (`route_walk`), waits for a password check or a file, and then
/// lets an *exchange* make the response from a backend server, a file or a service. The context
/// stands between that exchange and the client, so it can buffer the body, edit and compress the
/// response, and let an error page or another route answer instead. Runs on one event loop.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/cache_io.hpp"
#include "router/front/proxy/call_io.hpp"
#include "router/front/proxy/files_io.hpp"
#include "router/front/proxy/gate_io.hpp"
#include "router/front/proxy/logins_io.hpp"
#include "router/front/proxy/output_io.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/own_answer.hpp"
#include "router/front/routes/request_info.hpp"
#include "router/front/routes/route_walk.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// What the requests of one loop share. Outlives them.
struct request_tools {
  front::reporter& reporter;   ///< Writes the access log and metrics.
  resources& shared;           ///< Budgets for buffers and compression.
  const service_caller caller; ///< Calls the cluster's RPC services.
  const actors::node_clock& clock;
  actors::event_loop& loop;
  worker files{loop, "troupe-files"};     ///< A thread for disk reads.
  front::logins logins{loop, clock};      ///< Checks Basic authentication.
  front::gates gates{};                   ///< Rate limits and other admission checks.
  std::unique_ptr<cache_of_loop> cache{}; ///< May be null.
  tracer* spans = nullptr;                ///< Null: the node records none.
};

struct request_origin {
  front::entrance entrance;  ///< The port on which the request arrived.
  bool from_proxy = false;   ///< The sender is a trusted proxy.
  bool names_scheme = false; ///< Its X-Forwarded-Proto counts for the routes.
};

class request_context final : public http_exchange, public cache_client {
public:
  request_context(
    request_tools& tools, front::request request, const request_head& head,
    http_client& client, const request_origin& origin);
  ~request_context() override;

  // Call one of these first: `start` routes the request, and `start_with` answers it with `x`.
  void start();
  void start_with(const own_answer& x);

  // The client's connection calls these:
  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override;
  void output_moved() override;
  void client_ended() override;
  void body_broken() override { report_.result.status = 400; }
  void server_leaves() override;
  [[nodiscard]] bool is_endless() const override;

  // The exchange that makes the response calls these:
  void send(const response_part& x) override;
  void send_interim(unsigned status, std::string_view fields) override;
  [[nodiscard]] std::size_t unsent_bytes() const override {
    return output_.unsent_bytes();
  }
  void skip_body() override;
  void resume() override;
  void upgrade() override;
  void finish() override;
  void abort() override;
  [[nodiscard]] std::string_view address() const override { return client_.address(); }
  [[nodiscard]] bool is_encrypted() const override { return client_.is_encrypted(); }
  // Null behind a proxy, which sends the requests of many users on one connection.
  [[nodiscard]] std::unique_ptr<connection_attachment>* attachment() override {
    return from_proxy_ ? nullptr : client_.attachment();
  }
  [[nodiscard]] const front::request& about() const override { return about_; }
  [[nodiscard]] front::report& report() override { return report_; }
  void refuse(unsigned status) override;
  [[nodiscard]] bool replaces(const response_head& x) override;
  void replace() override;

  // The response cache calls these:
  [[nodiscard]] const route_walk& walk() const override { return walk_; }
  [[nodiscard]] bool append_origin_key(std::string& key) const override;
  [[nodiscard]] std::unique_ptr<http_exchange>
  ask_origin_for(downstream& other, const request_head& head) const override;
  void pass_cache(std::string status) override;
  void sends_stored_page() override { is_stream_ = true; }

private:
  enum class phase : std::uint8_t {
    routing,    // It may wait for a gate, a password or a file.
    collecting, // Buffers the request body for a server.
    answering,  // `exchange_` makes the response.
    finished,   // The response is complete, but a part may wait for the client.
    aborted,
  };

  /// Runs `step`, and defers client calls that may destroy this context until `step` returns.
  template <class Step>
  void guarded(const Step& step);
  void settle();
  [[nodiscard]] bool has_room_for_body() const;
  void pass_body();
  void pass(std::string_view piece, bool last);
  [[nodiscard]] bool is_too_large() const;
  [[nodiscard]] bool has_login_at_server();
  [[nodiscard]] bool reads_events_of_service() const;
  void report_memory();

  // Routing:
  void enter(const route_refusal& refusal);
  void check_password();
  void find_file();
  void search(std::shared_ptr<served_file> file, void (request_context::*after)());
  void take_file();
  void take_page_file();
  void send_file();
  void answer_without_file();
  void ask_origin();
  void ask_servers();
  void call_service();
  void fail(const route_refusal& x);
  [[nodiscard]] bool postpones_events(unsigned status);
  [[nodiscard]] const error_page* page_for(unsigned status) const;
  void show_page(unsigned status, const error_page& page);
  void answer(const own_answer& x);
  void drop_body();
  void use(std::unique_ptr<http_exchange> exchange);
  [[nodiscard]] std::weak_ptr<void> life();

  // The response cache:
  void ask_cache();

  // Rate limits and waiting rooms:
  void pass_gates(unsigned denial);
  void pass_room();
  void ask_gate(front::gate& gate, unsigned denial);
  void take_verdict(const gate_verdict& x);
  void answer_for_room(const gate_verdict& x);

  request_tools& tools_;
  front::request about_; // Keeps the rules.
  front::report report_{about_};
  http_client& client_;
  kept_head head_;
  route_walk walk_;
  const bool from_proxy_;
  phase phase_ = phase::routing;
  unsigned depth_ = 0;               // Counts nested calls of `guarded`.
  mutable bool owes_resume_ = false; // `wants_body` has told the connection to wait.
  bool has_client_ended_ = false;
  bool has_met_room_ = false;
  unsigned met_limits_ = 0;
  std::vector<std::shared_ptr<void>> held_; // For the limits: permits and timers.
  std::shared_ptr<bool> life_; // Lives as long as the present wait for a worker.
  std::shared_ptr<served_file> file_;

  spool body_;
  std::uint64_t body_bytes_ = 0;
  std::size_t held_bytes_ = 0; // As last reported.
  bool has_all_body_;          // The client has sent the whole body.
  bool has_passed_all_ = false;
  std::uint64_t passed_bytes_ = 0;
  std::string passed_; // A copy of those bytes if they are few, for an error page.
  bool drops_body_ = false;
  bool is_tunnel_ = false;

  unsigned page_status_ = 0;  // Replaces the status that an error page would have.
  unsigned error_status_ = 0; // The status that caused the error page.
  bool shows_page_ = false;
  std::string added_fields_;      // For the response, whoever answers.
  route_refusal replacement_;     // What `replaces` has found: a status, or a target.
  std::string accel_fields_;      // Kept from a response with X-Accel-Redirect.
  bool has_accel_fields_ = false; // The response has some, which are only for us.
  bool is_from_server_ = false;
  bool is_stream_ = false;   // Nothing must keep the body for a slow client.
  std::string cache_status_; // The line for the response of an origin.
  response_output output_;

  std::unique_ptr<http_exchange> exchange_; // Last, because it uses the others.
};

template <class Step>
void request_context::guarded(const Step& step) {
  ++depth_;
  step();
  if (depth_ == 1)
    pass_body();
  if (--depth_ == 0)
    settle();
}

} // namespace troupe::router::front
