// The limits and the waiting room of a route. Part of `request_context`.
#include "router/front/proxy/request_context_io.hpp"

#include <memory>
#include <utility>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router::front {

/// `denial` is the status with which the route refuses the request in any case, or 0.
void request_context::pass_gates(unsigned denial) {
  if (
    (!walk_.route()->named_limits.empty() || !walk_.carried_limits().empty())
    && tools_.gates.limits != nullptr)
    return ask_gate(*tools_.gates.limits, denial);
  if (denial != 0)
    return fail({denial});
  pass_room();
}

void request_context::pass_room() {
  if (!walk_.route()->room.empty() && tools_.gates.room != nullptr)
    if (!std::exchange(has_met_room_, true))
      return ask_gate(*tools_.gates.room, 0);
  if (walk_.needs_password())
    return check_password();
  find_file();
}

void request_context::ask_gate(front::gate& gate, unsigned denial) {
  const auto wait = [this]() -> gate_reply {
    // The loops of a process outlive its node, and so every gate that keeps this function.
    return [this, &loop = tools_.loop, life = life()](gate_verdict x) {
      loop.post([this, life, x = std::move(x)] {
        if (!life.expired())
          guarded([&] { take_verdict(x); });
      });
    };
  };
  const auto verdict = gate.check(
    {about_.plan->rules(), *walk_.route(), walk_.info(), about_.since, wait, denial,
     met_limits_, walk_.carried_limits()});
  if (verdict)
    take_verdict(*verdict);
}

void request_context::take_verdict(const gate_verdict& x) {
  added_fields_ += x.fields;
  met_limits_ |= x.met_limits;
  held_.insert(held_.end(), x.held.begin(), x.held.end());
  if (x.answer)
    return answer_for_room(x);
  if (x.status != 0)
    return fail({x.status});
  if (x.delay <= duration{0})
    return pass_room();
  const auto timer
    = std::make_shared<boost::asio::steady_timer>(tools_.loop.sockets(), x.delay);
  held_.push_back(timer);
  timer->async_wait([this, life = life()](boost::system::error_code) {
    if (!life.expired())
      guarded([this] { pass_room(); });
  });
}

void request_context::answer_for_room(const gate_verdict& x) {
  if (!x.fill_page)
    return answer(*x.answer);
  const auto status = x.answer->status;
  const auto& own = about_.plan->rules().rooms.at(walk_.route()->room).page;
  if (own && !own->empty())
    return answer(html_answer(status, x.fill_page(*own)));
  const auto* page = own ? nullptr : page_for(status);
  if (page != nullptr && !page->html.empty())
    return answer(html_answer(status, x.fill_page(page->html)));
  // The other kinds would lead the crowd to a server or away, or drop its cookies.
  if (page != nullptr && !page->file.empty() && page->status == 0)
    return fail({status});
  answer(*x.answer);
}

} // namespace troupe::router::front
