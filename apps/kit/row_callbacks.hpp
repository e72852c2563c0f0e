/// Owns the callbacks of a service's pending storage reads and writes. An actor destroys its
/// response handlers after its state, so the handlers must not own a service's coroutines, whose
/// frames use the service until they end. The handlers get weak references instead.
#pragma once

#include "router/calls/service.hpp"
#include "router/data/messages.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace troupe::apps {

/// Declare this member after the object that the callbacks use, so that it is destroyed first.
class row_callbacks {
public:
  /// Keeps `done`, and returns a one-shot function that calls it unless this object is destroyed.
  [[nodiscard]] router::rows_answered add(router::rows_answered done) {
    const auto number = ++last_;
    waiting_->emplace(number, std::move(done));
    return [from = std::weak_ptr{waiting_}, number](expected<router::data_reply> x) {
      const auto all = from.lock();
      if (!all)
        return;
      const auto found = all->extract(number);
      found.mapped()(std::move(x));
    };
  }

private:
  using callbacks = std::map<std::uint64_t, router::rows_answered>;

  std::uint64_t last_ = 0;
  std::shared_ptr<callbacks> waiting_ = std::make_shared<callbacks>();
};

} // namespace troupe::apps
