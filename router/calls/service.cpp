#include "router/calls/service.hpp"

#include <algorithm>

namespace troupe::router {

void responder::operator()(expected<std::string> result, answer_notes notes) const {
  if (!once_->answered.exchange(true))
    once_->pass_on(std::move(result), std::move(notes));
}

void responder::once::fail_unless_answered() {
  if (!answered)
    pass_on(fail(ec::internal, "the handler ended without an answer"), {});
}

const method_definition*
find_method(const service_definition& service, const std::string& name) {
  auto found
    = std::find_if(service.methods.begin(), service.methods.end(), [&](const auto& x) {
        return x.name == name;
      });
  return found == service.methods.end() ? nullptr : &*found;
}

} // namespace troupe::router
