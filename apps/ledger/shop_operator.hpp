/// The operator of the shop, who retries or drops its parked messages and dead letters, and while
/// faults strike also drops charges that are still being delivered.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/shop_audit.hpp"

#include <functional>
#include <string>

namespace troupe::ledger::shop {

class shop_operator : public noncopyable {
public:
  /// @pre `on` and `books` outlive this object.
  shop_operator(lab::stage& on, audit& books)
      : on_{on}, books_{books}, random_{on.random().fork()} {}

  void start();
  void stop() { is_stopped_ = true; }

private:
  /// Calls `done` only with a reply. The next round repeats what has failed.
  template <class Query>
  void ask(const Query& x, std::function<void(const typename Query::Reply&)> done = {});

  void settle_failed_messages();
  void settle(const std::string& id);
  void drop_waiting_charge();

  lab::stage& on_;
  audit& books_;
  random_source random_;
  bool is_stopped_ = false;
};

} // namespace troupe::ledger::shop
