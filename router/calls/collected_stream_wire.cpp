#include "router/calls/collected_stream_wire.hpp"

#include "router/calls/stream_window.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

struct collected_messages {
  call_id call;
  stream_meter meter;
  std::string list;
  bool is_full = false;
  error unreadable;
};

expected<call_answer> answer_of(const collected_messages& x, expected<call_answer> end) {
  if (x.unreadable)
    return x.unreadable;
  const auto time_is_over
    = !end && end.error() == ec::deadline_exceeded
      && (x.meter.count() > 0 || sentence_of(end.error()) == stream_deadline_reached);
  if (!end && !x.is_full && !time_is_over)
    return end;
  auto result = end ? std::move(*end) : call_answer{{}, 1, {}, {}};
  result.content
    = fmt::format(R"({{"messages":[{}],"ended":{}}})", x.list, static_cast<bool>(end));
  return result;
}

} // namespace

void collect_stream(
  service_client& through, const std::string& service, call_request what,
  std::shared_ptr<const service_description> description,
  const google::protobuf::MethodDescriptor& method, call_ended done) {
  const auto all = std::make_shared<collected_messages>();
  what.each = std::make_shared<const std::function<void(std::string)>>(
    [&through, &method, all, types = std::move(description)](const std::string& message) {
      const auto json = types->reply_to_json(method, message);
      if (!json)
        all->unreadable = json.error();
      all->is_full = all->meter.count() == collected_messages_max
                     || all->list.size() >= collected_bytes_max;
      if (!json || all->is_full)
        return through.cancel(all->call);
      all->list += (all->list.empty() ? "" : ",") + *json;
      if (all->meter.consumed(message.size()))
        through.credit(all->call, all->meter.count());
    });
  all->call = through.call(
    service, std::move(what), [all, end = std::move(done)](expected<call_answer> x) {
      end(answer_of(*all, std::move(x)));
    });
}

} // namespace troupe::router
