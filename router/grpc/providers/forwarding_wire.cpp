#include "router/grpc/providers/forwarding_wire.hpp"

#include "actors/base/noncopyable.hpp"
#include "actors/base/text.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/stream_window.hpp"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/http/response.hpp"
#include "router/http/trace_parent.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

using google::protobuf::MethodDescriptor;

answer_notes notes_of(const grpc_result& x) {
  return {x.failure, x.answer ? x.answer->encode() : ""};
}

error server_removed() {
  return fail(ec::unreachable, "the server is no provider any more");
}

class forwarded_stream final : public message_source,
                               public std::enable_shared_from_this<forwarded_stream> {
public:
  forwarded_stream(
    std::shared_ptr<grpc::call> call, const call_id& id, service_runtime& runtime)
      : call_{std::move(call)}, id_{id}, runtime_{runtime} {
    call_->streams = true;
    call_->changed = [this](grpc::call&) {
      if ((waiting_ || owes_report()) && !std::exchange(is_posted_, true))
        runtime_.post([weak = weak_from_this()] {
          if (const auto self = weak.lock())
            self->go_on();
        });
    };
  }
  ~forwarded_stream() override { call_->cancel(); }

  bool take(const upload_part& x) override {
    const auto is_next = call_->uploads && x.offset == received_;
    received_ += x.bytes.size();
    if (!is_next || received_ - uploaded() > upload_window_bytes)
      return false;
    call_->upload(x.bytes, x.is_last);
    return true;
  }

  [[nodiscard]] std::uint64_t uploaded() const override {
    return call_->uploads ? call_->sent_bytes() : 0;
  }

  void next(receiver done) override {
    if (const auto head = call_->take_head())
      runtime_.report_progress(id_, *head + "\r\n");
    auto message = call_->next();
    const auto& result = call_->result();
    if (result)
      *notes_ = notes_of(*result);
    if (result && result->why)
      done(result->why);
    else if (result || message)
      done(std::move(message));
    else
      waiting_ = std::move(done);
  }

  [[nodiscard]] std::shared_ptr<const answer_notes> notes() const override {
    return notes_;
  }

private:
  [[nodiscard]] bool owes_report() const {
    return call_->is_open() && uploaded() - reported_ >= upload_window_bytes / 2;
  }

  void go_on() {
    is_posted_ = false;
    if (owes_report()) {
      reported_ = uploaded();
      runtime_.report_progress(id_, {});
    }
    if (waiting_)
      next(std::exchange(waiting_, nullptr));
  }

  std::shared_ptr<grpc::call> call_;
  call_id id_;
  service_runtime& runtime_;
  std::uint64_t received_ = 0; // Bytes of the upload.
  std::uint64_t reported_ = 0;
  std::shared_ptr<answer_notes> notes_ = std::make_shared<answer_notes>();
  receiver waiting_;
  bool is_posted_ = false;
};

/// The calls of one host. They end with it.
class forwarder : public noncopyable {
public:
  forwarder(
    std::shared_ptr<const service_description> description, const server_spec& server,
    std::weak_ptr<grpc::channel> channel, service_runtime& runtime)
      : description_{std::move(description)}, channel_{std::move(channel)}, runtime_{
                                                                              runtime} {
    if (!server.group.empty())
      append_field("tri-service-group", server.group, fields_);
    if (!server.version.empty())
      append_field("tri-service-version", server.version, fields_);
  }
  ~forwarder() {
    for (const auto& [id, x] : running_)
      x.call->cancel();
  }

  void handle(
    const MethodDescriptor* method, const std::string& path, const invocation& x,
    responder to) {
    const auto is_json = x.form == content_form::json;
    const auto translated
      = is_json ? description_->request_from_json(*method, x.content) : std::string{};
    if (!translated)
      return to(translated.error());
    start(
      x.id, {call_of(path, x, is_json ? *translated : x.content), std::move(to),
             is_json ? method : nullptr, x.keyed});
  }

  void cancel(const call_id& id) {
    if (const auto x = running_.extract(id)) {
      x.mapped().call->cancel();
      answer(x.mapped());
    }
  }

  expected<std::shared_ptr<message_source>>
  open(const std::string& path, const invocation& x) {
    const auto channel = channel_.lock();
    if (!channel)
      return server_removed();
    const auto call = call_of(path, x, x.content);
    if (x.stream == stream_kind::unlimited)
      call->deadline = time_point::max();
    auto result = std::shared_ptr<message_source>{
      std::make_shared<forwarded_stream>(call, x.id, runtime_)};
    channel->start(call);
    return result;
  }

  void run_turn(const turn_call& x, std::function<void(expected<std::string>)> done) {
    auto origin = invocation{};
    origin.trace = x.trace;
    origin.remaining = x.time_left;
    auto to = responder{[runtime = std::weak_ptr{alive_},
                         done = std::move(done)](expected<std::string> reply) {
      if (const auto host = runtime.lock())
        (*host)->post(
          [done, reply = std::move(reply)]() mutable { done(std::move(reply)); });
    }};
    start({}, {call_of(entity_code_path, origin, x.turn), std::move(to)});
  }

private:
  struct running_call {
    std::shared_ptr<grpc::call> call;
    responder to;
    const MethodDescriptor* translated = nullptr;
    bool keyed = false;
  };

  std::shared_ptr<grpc::call>
  call_of(std::string_view path, const invocation& x, std::string_view request) {
    auto result = std::make_shared<grpc::call>();
    result->path = path;
    result->fields = fields_of(x) + fields_;
    result->tells_head = x.from.empty() && x.id != call_id{}; // A turn has no id.
    result->uploads = x.uploads;
    if (!x.uploads)
      append_grpc_message(request, result->body);
    result->deadline
      = (x.arrived.taken_at ? *x.arrived.taken_at : runtime_.now()) + x.remaining;
    return result;
  }

  void start(const call_id& id, running_call x) {
    const auto channel = channel_.lock();
    if (!channel)
      return x.to(server_removed(), {outcome::not_executed});
    const auto place = running_.emplace(id, std::move(x));
    place->second.call->changed = [this, place](grpc::call& call) {
      if (call.result())
        answer(running_.extract(place).mapped());
      else if (const auto head = call.take_head())
        runtime_.post([host = &runtime_, of = place->first, lines = *head + "\r\n"] {
          host->report_progress(of, lines);
        });
    };
    channel->start(place->second.call);
  }

  void answer(const running_call& x) const {
    const auto& result = *x.call->result();
    auto notes = notes_of(result);
    // The server may finish it in spite of the deadline, so a repeat must not run it again.
    if (
      x.keyed && result.why && result.failure == outcome::failed
      && is_temporary(code_of(result.why)))
      notes.failure = outcome::abandoned;
    if (result.why)
      x.to(result.why, std::move(notes));
    else if (x.translated != nullptr)
      x.to(description_->reply_to_json(*x.translated, *x.call->next()), std::move(notes));
    else
      x.to(*x.call->next(), std::move(notes));
  }

  std::shared_ptr<const service_description> description_;
  std::weak_ptr<grpc::channel> channel_;
  service_runtime& runtime_;
  std::string fields_;
  std::multimap<call_id, running_call> running_;
  // Ends before the responders, which answer when they are destroyed.
  std::shared_ptr<service_runtime*> alive_
    = std::make_shared<service_runtime*>(&runtime_);
};

std::vector<method_definition> forwarded_methods(
  const google::protobuf::ServiceDescriptor& service, const server_spec& server,
  const std::shared_ptr<forwarder>& by) {
  auto result = std::vector<method_definition>{};
  for (auto i = 0; i < service.method_count(); ++i) {
    const auto* method = service.method(i);
    const auto path = fmt::format("/{}/{}", service.full_name(), method->name());
    auto& x = result.emplace_back();
    x.name = method->name();
    x.idempotent = is_idempotent(*method)
                   || std::ranges::any_of(server.idempotent, [method](const auto& y) {
                        return names_method(y, *method);
                      });
    x.uploads = method->client_streaming();
    if (x.uploads || method->server_streaming()) {
      x.open = std::bind_front(&forwarder::open, by, path);
    } else {
      x.handle = std::bind_front(&forwarder::handle, by, method, path);
      x.cancel = std::bind_front(&forwarder::cancel, by);
    }
  }
  return result;
}

} // namespace

std::string fields_of(const invocation& x) {
  auto result = x.metadata;
  const auto has_trace
    = result.starts_with("traceparent:") || has_substring(result, "\ntraceparent:");
  if (!has_trace && !x.trace.value().nil())
    append_field(
      "traceparent",
      trace_parent{x.trace.value(), std::max<std::uint64_t>(x.id.number, 1), false}
        .text(),
      result);
  if (!x.from.empty())
    append_field("troupe-from", encode_grpc_text(x.from), result);
  for (const auto& [written, value] : x.attachments) {
    if (!x.metadata.empty() && written != caller_attachment)
      continue;
    if (const auto name = lower_case(written); is_attachment_field(name))
      append_metadata(name, value, result);
  }
  return result;
}

expected<service_definition> define_forwarded(
  const std::shared_ptr<const service_description>& description,
  const wanted_server& wanted, const std::weak_ptr<grpc::channel>& channel,
  const entity_node& node) {
  const auto& server = wanted.spec;
  const auto& service = description->service();
  const auto name
    = registry::service_name{server.group, service.full_name(), server.version};
  const auto connect = [=](service_runtime& in) {
    return std::make_shared<forwarder>(description, server, channel, in);
  };
  auto result = expected<service_definition>{service_definition{name, {}}};
  if (is_entity_service(service))
    result = define_remote_entities(
      {name, server.address, description,
       [connect](service_runtime& in) {
         return turn_sender{std::bind_front(&forwarder::run_turn, connect(in))};
       },
       wanted.reach},
      node);
  else
    result->make_methods = [=, &service, log = node.context->log](service_runtime& in) {
      subscribe_to_events(in, service, name, log);
      return forwarded_methods(service, server, connect(in));
    };
  if (!result)
    return result;
  result->weight = server.weight;
  return with_description(std::move(*result), &service);
}

} // namespace troupe::router::grpc
