#include "apps/lab/chaos/app_load.hpp"

#include "apps/lab/plan/words.hpp"

#include <string_view>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

violation violation_of(const std::string& text) {
  constexpr auto between = std::string_view{": "};
  const auto colon = text.find(between);
  if (colon == std::string::npos)
    return {"app", text};
  return {text.substr(0, colon), text.substr(colon + between.size())};
}

} // namespace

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
