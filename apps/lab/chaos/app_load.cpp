#include "apps/lab/chaos/app_load.hpp"

#include "apps/lab/chaos/node_client.hpp"
#include "apps/lab/plan/words.hpp"

#include <atomic>
#include <deque>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

bool connection_is_gone(const error& why) {
  return why == ec::link_lost || why == ec::unreachable || why == ec::stopping;
}

violation violation_of(const std::string& text) {
  constexpr auto between = std::string_view{": "};
  const auto colon = text.find(between);
  if (colon == std::string::npos)
    return {"app", text};
  return {text.substr(0, colon), text.substr(colon + between.size())};
}

} // namespace

/// Sends calls to one node, and connects again when the node was gone. It has a thread,
/// because connecting takes time.
class live_stage::caller {
public:
  caller(live_stage& on, apps::local_node node)
      : on_{on}, node_{std::move(node)}, thread_{[this](const std::stop_token& x) {
          run(x);
        }} {}

  void push(item x) {
    const auto lock = std::lock_guard{mutex_};
    waiting_.push_back(std::move(x));
    changed_.notify_one();
  }

private:
  void run(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      auto lock = std::unique_lock{mutex_};
      changed_.wait(lock, stop, [this] { return !waiting_.empty(); });
      auto taken = std::exchange(waiting_, {});
      lock.unlock();
      for (auto& x : taken)
        send(std::move(x));
    }
  }

  void send(item x) {
    if (!connected_)
      if (auto why = client_.connect(node_)) {
        end(x.done, std::move(why));
        return;
      }
    connected_ = true;
    client_.call(
      x.service, std::move(x.what),
      [this, done = std::move(x.done)](expected<router::call_answer> answer) {
        if (!answer && connection_is_gone(answer.error()))
          connected_ = false;
        end(done, std::move(answer));
      });
  }

  /// Runs `done` on the thread of the stage, not on that of the client.
  void end(const router::call_ended& done, expected<router::call_answer> x) {
    on_.after({}, [done, x = std::move(x)] { done(x); });
  }

  live_stage& on_;
  apps::local_node node_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<item> waiting_;
  std::atomic<bool> connected_ = false;
  node_client client_;  // Its threads use the members above.
  std::jthread thread_; // Last: it uses all others.
};

live_stage::live_stage(
  const std::vector<apps::local_node>& nodes, random_source random,
  const run_clock& clock, const std::string& notes_file)
    : clock_{clock}, random_{random}, notes_{notes_file} {
  for (const auto& x : nodes)
    callers_.push_back(std::make_unique<caller>(*this, x));
  thread_ = std::jthread{[this](const std::stop_token& x) { run(x); }};
}

live_stage::~live_stage() { end(); }

void live_stage::end() {
  thread_.request_stop();
  if (thread_.joinable())
    thread_.join();
}

wall_point live_stage::wall_time() {
  return wall_point{std::chrono::system_clock::now().time_since_epoch()};
}

void live_stage::after(duration delay, std::function<void()> what) {
  const auto lock = std::lock_guard{mutex_};
  due_.emplace(clock_.now() + delay, std::move(what));
  changed_.notify_one();
}

void live_stage::call(
  const std::string& service, router::call_request what, router::call_ended done) {
  if (what.form != router::content_form::protobuf) {
    after({}, [done = std::move(done)] {
      done(fail(ec::invalid_argument, "a chaos run calls services in Protobuf only"));
    });
    return;
  }
  callers_[random_.below(callers_.size())]->push(
    {service, std::move(what), std::move(done)});
}

void live_stage::note(const std::string& kind, const std::string& what) {
  notes_ << now().count() << ' ' << kind << ' ' << what << '\n';
}

void live_stage::run(const std::stop_token& stop) {
  auto lock = std::unique_lock{mutex_};
  while (!stop.stop_requested()) {
    if (due_.empty()) {
      changed_.wait(lock, stop, [this] { return !due_.empty(); });
      continue;
    }
    const auto left = due_.begin()->first - clock_.now();
    if (left > duration::zero()) {
      const auto first = due_.begin()->first;
      changed_.wait_for(
        lock, stop, left, [this, first] { return due_.begin()->first < first; });
      continue;
    }
    const auto what = std::move(due_.extract(due_.begin()).mapped());
    lock.unlock();
    {
      const auto mine = turn{turn_};
      what();
    }
    lock.lock();
  }
}

app_load::app_load(
  const workload_maker& make, const std::vector<apps::local_node>& nodes,
  random_source random, const run_clock& clock, const std::string& notes_file,
  duration timeout)
    : timeout_{timeout},
      on_{std::make_unique<live_stage>(nodes, random, clock, notes_file)}, what_{make(
                                                                             *on_)} {}

app_load::~app_load() {
  if (const auto returns = take_turn().owns_lock(); returns) {
    on_->end();
    return;
  }
  // Its thread cannot be ended, and still uses both.
  static_cast<void>(on_.release());
  static_cast<void>(what_.release());
}

live_stage::turn app_load::take_turn() {
  auto result = blocked_ ? live_stage::turn{} : on_->take_turn(timeout_);
  blocked_ = !result;
  return result;
}

void app_load::start() {
  if (const auto turn = take_turn())
    what_->start();
}

void app_load::stop() {
  if (const auto turn = take_turn())
    what_->stop();
}

bool app_load::idle() {
  const auto turn = take_turn();
  return !turn || what_->idle();
}

void app_load::check() {
  if (const auto turn = take_turn())
    what_->check();
}

bool app_load::checked() {
  const auto turn = take_turn();
  return !turn || what_->checked();
}

std::uint64_t app_load::acked_count() {
  if (const auto turn = take_turn())
    acked_count_ = what_->acked_count();
  return acked_count_;
}

duration app_load::extra_time() {
  const auto turn = take_turn();
  return turn ? what_->extra_time() : duration{};
}

violations app_load::found() {
  const auto turn = take_turn();
  if (!turn)
    return {violation_of(fmt::format(
      "workload: it has not returned for {}; it blocks, or loops without a co_await",
      seconds_text(timeout_)))};
  auto result = violations{};
  for (const auto& x : what_->violations())
    result.push_back(violation_of(x));
  return result;
}

} // namespace troupe::lab
