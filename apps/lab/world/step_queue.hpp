/// Runs the asynchronous steps of a probe one after the other, each until it succeeds.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/lab/world/virtual_engine.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <utility>

namespace troupe::lab {

using step_outcome = std::function<void(bool has_succeeded)>;

class step_queue : public noncopyable {
public:
  using step = std::function<void(const step_outcome&)>;

  static constexpr auto retry_pause = duration{std::chrono::milliseconds{300}};

  explicit step_queue(virtual_engine& engine) : engine_{&engine} {}

  void then(step x) {
    steps_.push_back(std::move(x));
    if (steps_.size() == 1)
      run();
  }

  /// Adds a step that ends at once.
  void then_call(std::function<void()> what) {
    then([what = std::move(what)](const step_outcome& done) {
      what();
      done(true);
    });
  }

  void then_wait(duration length) {
    then([this, length](const step_outcome& done) {
      engine_->after(length, [done] { done(true); });
    });
  }

  void stop() { stopped_ = true; }
  [[nodiscard]] bool stopped() const { return stopped_; }
  [[nodiscard]] bool idle() const { return steps_.empty(); }

private:
  void run() {
    if (stopped_ || steps_.empty())
      return;
    steps_.front()([this](bool has_succeeded) {
      engine_->after(has_succeeded ? duration{} : retry_pause, [this, has_succeeded] {
        if (has_succeeded)
          steps_.pop_front();
        run();
      });
    });
  }

  virtual_engine* engine_;
  std::deque<step> steps_;
  bool stopped_ = false;
};

} // namespace troupe::lab
