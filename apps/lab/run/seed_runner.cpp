#include "apps/lab/run/seed_runner.hpp"

#include "actors/base/text.hpp"
#include "actors/os/system_error.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/lab/run/determinism.hpp"
#include "apps/lab/run/seed_process.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>

#include <poll.h>

namespace troupe::lab {

namespace {

/// The number of seeds that may run ahead of an earlier one that takes long.
constexpr auto ahead_max = std::uint64_t{256};

expected<sim_result> run_alone(
  const simulator& what, const sim_request& request, const std::string& trace_file = {}) {
  auto process = seed_process::start(what, request, trace_file);
  if (!process)
    return process.error();
  auto result = process->finish();
  if (process->trace_lost())
    return fail(ec::system, "the trace could not be written to its end");
  return result;
}

void take_trace(const memory_file& file, sim_result& result) {
  auto lines = split(file.text(), '\n');
  auto trace = run_trace{};
  lines.pop_back(); // Empty, or a part of a line.
  for (const auto& line : lines)
    trace.add_line(line);
  result.hash = trace.hash();
  result.event_count = trace.event_count();
  result.last_events = trace.last_lines();
}

/// Completes the result of a process that died. The same run dies again, and leaves its
/// trace. A run that stops at once has the plan.
error examine(const simulator& what, sim_request request, sim_result& dead) {
  auto file = memory_file::make();
  if (!file)
    return file.error();
  const auto again = run_alone(what, request, file->path());
  if (!again)
    return again.error();
  take_trace(*file, dead);
  request.until = duration::zero();
  const auto beginning = run_alone(what, request);
  if (!beginning)
    return beginning.error();
  dead.plan = beginning->plan;
  dead.options = beginning->options;
  dead.client_count = beginning->client_count;
  return {};
}

/// A seed that runs for the first time, or for the second one.
struct seed_run {
  sim_request request;
  seed_process process;
  std::optional<sim_result> first{};
};

class range_run {
public:
  range_run(
    const simulator& what, const sim_options& options,
    const std::function<void(const sim_result&)>& each)
      : what_{&what}, options_{&options}, each_{&each}, next_{options.seeds.first},
        told_{options.seeds.first} {}

  error run() {
    while (more() || !running_.empty()) {
      while (more() && running_.size() < options_->job_count && next_ - told_ < ahead_max)
        if (auto failure = start_next())
          return failure;
      wait_for_any();
      if (auto failure = take_ended())
        return failure;
    }
    return {};
  }

private:
  [[nodiscard]] bool more() const { return !all_started_; }

  error start_next() {
    auto request = request_of(*options_, next_);
    auto process = seed_process::start(*what_, request, {});
    if (!process)
      return process.error();
    running_.push_back({std::move(request), std::move(*process)});
    all_started_ = next_ == options_->seeds.last;
    ++next_;
    return {};
  }

  void wait_for_any() {
    auto ends = std::vector<pollfd>{};
    auto limit = running_.front().process.time_left();
    for (const auto& x : running_) {
      ends.push_back({x.process.descriptor(), POLLIN, 0});
      limit = std::min(limit, x.process.time_left());
    }
    // The result does not matter, because `take_ended` asks each process.
    static_cast<void>(::poll(ends.data(), ends.size(), limit));
  }

  error take_ended() {
    for (auto i = std::size_t{0}; i < running_.size();) {
      if (!running_[i].process.ended()) {
        ++i;
        continue;
      }
      auto run = std::move(running_[i]);
      running_.erase(running_.begin() + static_cast<std::ptrdiff_t>(i));
      if (auto failure = take(std::move(run)))
        return failure;
    }
    tell();
    return {};
  }

  error take(seed_run run) {
    auto result = run.process.finish();
    if (seed_process::has_died(result))
      if (auto failure = examine(*what_, run.request, result))
        return failure;
    if (run.first) {
      if (run.first->hash != result.hash)
        result.violations.push_back(
          std::string{determinism_prefix}
          + "two runs of the seed differ, with the hashes " + run.first->hash + " and "
          + result.hash);
    } else if (options_->twice) {
      auto second = seed_process::start(*what_, run.request, {});
      if (!second)
        return second.error();
      running_.push_back({run.request, std::move(*second), std::move(result)});
      return {};
    }
    results_.emplace(run.request.seed, std::move(result));
    return {};
  }

  void tell() {
    for (auto found = results_.begin(); found != results_.end() && found->first == told_;
         ++told_) {
      (*each_)(found->second);
      found = results_.erase(found);
    }
  }

  const simulator* what_;
  const sim_options* options_;
  const std::function<void(const sim_result&)>* each_;
  std::uint64_t next_; ///< The next seed to start.
  std::uint64_t told_; ///< The first seed without a call of `each`.
  bool all_started_ = false;
  std::vector<seed_run> running_;
  std::map<std::uint64_t, sim_result> results_;
};

} // namespace

expected<sim_result> run_seed(const simulator& what, const sim_request& request) {
  auto result = run_alone(what, request);
  if (result && seed_process::has_died(*result))
    if (auto failure = examine(what, request, *result))
      return failure;
  return result;
}

expected<sim_result> run_seed(
  const simulator& what, const sim_request& request, const std::string& trace_file) {
  errno = 0;
  if (!std::ofstream{trace_file, std::ios::binary})
    return fail(
      ec::invalid_argument,
      "--trace: "
        + sentence_of(actors::system_error("cannot write " + trace_file, errno)));
  auto result = run_alone(what, request, trace_file);
  if (!result && result.error() == ec::system)
    return fail(
      ec::invalid_argument, "--trace: " + trace_file + " is not whole: "
                              + sentence_of(result.error()) + "; is the disk full?");
  if (result && seed_process::has_died(*result))
    if (auto failure = examine(what, request, *result))
      return failure;
  return result;
}

error run_seeds(
  const simulator& what, const sim_options& options,
  const std::function<void(const sim_result&)>& each) {
  return range_run{what, options, each}.run();
}

} // namespace troupe::lab
