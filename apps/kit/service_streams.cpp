#include "apps/kit/service_streams.hpp"

#include "apps/kit/service_object.hpp"
#include "router/calls/service_wire.hpp"

#include <optional>
#include <utility>

namespace troupe::apps {

namespace {

class app_source final : public router::message_source {
public:
  app_source(
    stream<std::string> from, std::function<void(const std::function<void()>&)> on_behalf)
      : from_{std::move(from)}, on_behalf_{std::move(on_behalf)} {}

  void next(receiver done) override {
    on_behalf_([&] {
      from_.next().then([to = std::move(done)](outcome<std::optional<std::string>> x) {
        if (x)
          to(std::move(*x));
        else
          to(to_error(x.why()));
      });
    });
  }

private:
  stream<std::string> from_;
  std::function<void(const std::function<void()>&)> on_behalf_;
};

} // namespace

expected<std::shared_ptr<router::message_source>> serve_stream(
  detail::host& in, service& object, const detail::method& what,
  const router::invocation& x) {
  auto request = std::shared_ptr<detail::Message>{what.request->New()};
  if (auto why = router::read_content(x.form, x.content, *request))
    return why;
  auto messages = what.open(object, *request);
  messages.keep(request);
  return std::shared_ptr<router::message_source>{
    std::make_shared<app_source>(std::move(messages), in.answering())};
}

stream<std::string> read_stream(
  detail::caller& from, stream_inboxes& inboxes, detail::outgoing_call what,
  std::function<void(std::uint64_t call, std::uint64_t consumed)> credit) {
  auto made = inboxes.add();
  const auto number = made.first;
  what.each = std::make_shared<const std::function<void(std::string)>>(
    [&inboxes, number](std::string x) { inboxes.arrived(number, std::move(x)); });
  const auto call
    = from.call(std::move(what), [&inboxes, number](const outcome<std::string>& x) {
        inboxes.ended(number, x ? outcome<void>{} : outcome<void>{x.why()});
      });
  inboxes.connect(
    number, {[call, report = std::move(credit)](std::uint64_t consumed) {
               report(call, consumed);
             },
             [&from, call] { from.cancel(call); }});
  return std::move(made.second);
}

} // namespace troupe::apps
