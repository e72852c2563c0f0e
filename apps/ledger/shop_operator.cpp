#include "apps/ledger/shop_operator.hpp"

#include "actors/parts/rpc.hpp"
#include "router/actors/outbox/admin.pb.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::ledger::shop {

namespace {

namespace outbox = router::v1;

constexpr auto round_pause_max = duration{std::chrono::seconds{2}};

// A dropped refund would stay undone, whatever the app does.
bool is_charge(const std::string& receiver) {
  return receiver.find("ledger.v1.Bank.Charge") != std::string::npos;
}

outbox::MessageQuery message_query(const std::string& id) {
  auto result = outbox::MessageQuery{};
  result.set_id(id);
  return result;
}

} // namespace

template <class Query>
void shop_operator::ask(
  const Query& x, std::function<void(const typename Query::Reply&)> done) {
  if (!done)
    on_.note(
      "operator",
      fmt::format("{} {}", Query::descriptor()->name(), x.ShortDebugString()));
  on_.administer(
    parts::method_of(Query::descriptor()), x.SerializeAsString(),
    [this, done = std::move(done)](const expected<std::string>& body) {
      auto reply = typename Query::Reply{};
      if (done && !is_stopped_ && body && reply.ParseFromString(*body))
        done(reply);
    });
}

void shop_operator::start() {
  if (is_stopped_)
    return;
  settle_failed_messages();
  if (!books_.seen.have_faults_ended && random_.chance(0.3))
    drop_waiting_charge();
  on_.after(random_.between(duration{}, round_pause_max), [this] { start(); });
}

void shop_operator::settle_failed_messages() {
  ask(outbox::FailedMessagesQuery{}, [this](const auto& failed) {
    for (const auto& x : failed.messages())
      if (x.from().find("ledger.v1.Order") != std::string::npos)
        settle(x.id());
  });
}

void shop_operator::settle(const std::string& id) {
  ask(message_query(id), [this, id](const auto& shown) {
    const auto& x = shown.message();
    if (x.state() == "waiting") // An earlier round has retried it.
      return;
    auto& order = books_.of(x.from_key());
    const auto has_choice = is_charge(x.to()) && !x.failure_method().empty();
    auto change = outbox::ChangeFailedMessages{};
    change.set_id(id);
    // Without follow-ups, it has been retried already, and nobody waits for it.
    const auto is_awaited = !x.failure_method().empty() || !x.reply_method().empty();
    change.set_retry(has_choice ? random_.chance(0.5) : is_awaited);
    if (x.state() == "parked")
      order.is_dropped = order.is_dropped || !change.retry();
    else if (has_choice)
      order.is_retried_late = order.is_retried_late || change.retry();
    ask(change);
  });
}

void shop_operator::drop_waiting_charge() {
  ask(outbox::OutboxQuery{}, [this](const auto& waiting) {
    for (const auto& each : waiting.messages())
      if (is_charge(each.to()) && random_.chance(0.3))
        ask(message_query(each.id()), [this, id = each.id()](const auto& shown) {
          if (shown.message().failure_method().empty()) // Its order would never end.
            return;
          books_.of(shown.message().from_key()).is_dropped = true;
          auto drop = outbox::DropMessage{};
          drop.set_id(id);
          ask(drop);
        });
  });
}

} // namespace troupe::ledger::shop
