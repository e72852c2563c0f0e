#include "router/grpc/port/entrance_io.hpp"

#include "actors/base/sure_reply.hpp"
#include "actors/engine/asio_loop.hpp"
#include "router/grpc/port/grpc_config.hpp"
#include "router/grpc/port/messages.hpp"
#include "router/grpc/port/service_aliases.hpp"

#include <utility>

#include <caf/send.hpp>

namespace troupe::router::grpc {

namespace {

template <class Message>
void send_to_worker(const workers& all, content_form form, Message&& x) {
  caf::anon_send(
    form == content_form::json ? all.json : all.protobuf, std::forward<Message>(x));
}

void deliver(const std::weak_ptr<rpc_exchange*>& to, rpc_event&& x) {
  if (const auto exchange = to.lock())
    (*exchange)->take(std::move(x));
}

} // namespace

entrance::entrance(const parts::environment& in) : in_{in} {
  message_bytes_max = in.config_of<config>().message_max.bytes;
}

void entrance::leave() const {
  for (const auto form : {content_form::protobuf, content_form::json})
    send_to_worker(in_.get<workers>(), form, atom::drain_v);
}

void entrance::start(rpc_task&& x, std::weak_ptr<rpc_exchange*> to) {
  in_.get<service_aliases>().resolve(x.what.interface_name);
  auto& loop = in_.loops->of_node();
  const auto workers = in_.get<grpc::workers>();
  if (!workers.reflection)
    return loop.post([to = std::move(to)] {
      deliver(
        to,
        rpc_failure(grpc_status_of(fail(
          ec::stopping, "this node is not ready; use another one, or try again soon"))));
    });
  const auto tell = [&loop, to](rpc_event event) {
    if (actors::event_loop::current() == &loop)
      deliver(to, std::move(event));
    else
      loop.post(
        [to, event = std::move(event)]() mutable { deliver(to, std::move(event)); });
  };
  x.tell = sure_reply(
    tell,
    [&loop, to = std::move(to)](const auto&) {
      if (!to.expired())
        loop.post([to] {
          deliver(to, rpc_failure({grpc_code::unknown, reply_is_lost}));
        });
    },
    [has_one = x.what.target == rpc_target::reflection](const rpc_event& event) {
      return has_one || event.ending || event.needs_request;
    });
  const auto form = x.what.dialect.form;
  if (x.what.target == rpc_target::reflection)
    caf::anon_send(workers.reflection, std::move(x));
  else
    send_to_worker(workers, form, std::move(x));
}

void entrance::cancel(content_form form, rpc_cancel x) {
  send_to_worker(in_.get<workers>(), form, x);
}

void entrance::credit(content_form form, rpc_credit x) {
  send_to_worker(in_.get<workers>(), form, x);
}

void entrance::upload(rpc_upload&& x) {
  caf::anon_send(in_.get<workers>().protobuf, std::move(x));
}

void entrance::ended(grpc_code how) {
  auto*& calls = calls_.at(static_cast<std::size_t>(how));
  if (calls == nullptr)
    calls = &in_.context.metrics->make_counter(
      "troupe_grpc_calls_total",
      "Calls of gRPC, Connect and Triple clients that have ended.",
      {{"code", std::string{to_string(how)}}});
  calls->add();
}

bool entrance::is_ready() const { return in_.get<parts::health>().ready; }

} // namespace troupe::router::grpc
