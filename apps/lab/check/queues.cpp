#include "apps/lab/check/queues.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/protocol/read_reply.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <span>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

// A queue gets so many operations. Its check takes their square.
constexpr auto queue_operations_max = std::size_t{300};

// So that a list has several pages, and some elements have rows of their own.
constexpr auto job_paddings = std::to_array<std::size_t>({0, 0, 60, 200, 200, 1'500});

constexpr auto push_script
  = "return {redis.call('rpush', KEYS[1], ARGV[1]), redis.call('incr', KEYS[3])}";
constexpr auto pop_script
  = "local job = redis.call('lpop', KEYS[1]) "
    "if job then redis.call('rpush', KEYS[2], job) end return job";
constexpr auto audit_script
  = "local all = {tonumber(redis.call('get', KEYS[3]) or 0), redis.call('llen', KEYS[2])} "
    "for _, key in ipairs({KEYS[2], KEYS[1]}) do "
    "for _, job in ipairs(redis.call('lrange', key, 0, -1)) do "
    "all[#all + 1] = string.match(job, '^%w+') end end return all";

std::string padded_job(const std::string& job) {
  return job
         + std::string(
           job_paddings[std::stoul(job.substr(1)) % job_paddings.size()], '_');
}

bool take_popped(const router::redis::resp_scalar& reply, queue_operation& x) {
  if (const auto* text = std::get_if<std::string>(&reply)) {
    x.job = text->substr(0, text->find('_'));
    return x.job.starts_with('j') && *text == padded_job(x.job);
  }
  return std::holds_alternative<std::monostate>(reply);
}

bool take_audit(const router::redis::resp_array& reply, queue_operation& x) {
  x.count = std::get<std::int64_t>(reply[0]);
  x.taken = static_cast<std::size_t>(std::get<std::int64_t>(reply[1]));
  for (const auto& job : std::span{reply}.subspan(2)) {
    if (!std::holds_alternative<std::string>(job))
      return false;
    x.jobs.push_back(std::get<std::string>(job));
  }
  return x.taken <= x.jobs.size();
}

bool precedes(const queue_operation& a, const queue_operation& b) {
  return a.returned && *a.returned < b.invoked;
}

/// Checks the history of one queue.
class queue_judge {
public:
  queue_judge(std::span<const queue_operation> all, violations& found)
      : all_{all}, found_{&found} {
    for (const auto& x : all) {
      if (x.call == queue_call::push)
        pushes_.emplace(x.job, &x);
      if (x.call == queue_call::audit && x.jobs.size() > sequence_.size())
        sequence_ = x.jobs;
    }
    for (std::size_t i = 0; i < sequence_.size(); ++i)
      if (!places_.emplace(sequence_[i], i).second)
        report(property::nothing_twice, "has the job " + sequence_[i] + " twice");
  }

  void check() {
    for (const auto& x : all_) {
      if (!x.returned)
        continue;
      if (x.call == queue_call::push)
        check_push(x);
      else if (x.call == queue_call::pop)
        check_pop(x);
      else
        check_audit(x);
    }
  }

private:
  void report(const char* property, const std::string& what) {
    found_->push_back({property, "the queue " + all_.front().queue + " " + what});
  }

  /// Behind all others if no audit has seen it.
  [[nodiscard]] std::size_t place_of(const std::string& job) const {
    return find_or(places_, job, std::numeric_limits<std::size_t>::max());
  }

  void check_push(const queue_operation& x) {
    const auto place = static_cast<std::size_t>(x.count - 1);
    if (place < sequence_.size() && sequence_[place] != x.job)
      report(property::nothing_lost, fmt::format("lacks {} as job {}", x.job, x.count));
    for (const auto& other : all_)
      if (other.call != queue_call::pop && precedes(other, x) && other.count >= x.count)
        report(property::ordered, fmt::format("has counted {} once more", x.count));
  }

  void check_pop(const queue_operation& x) {
    if (!x.job.empty() && !pushes_.contains(x.job))
      report(
        property::nothing_invented, "has given out " + x.job + ", which nobody pushed");
    if (!x.job.empty() && !popped_.insert(x.job).second)
      report(property::nothing_twice, "has given out " + x.job + " twice");
    for (const auto& other : all_) {
      const auto is_later = other.call == queue_call::pop && !other.job.empty()
                            && !x.job.empty() && precedes(x, other);
      if (is_later && place_of(other.job) < place_of(x.job))
        report(property::ordered, "has given out " + x.job + " before " + other.job);
    }
  }

  /// The first job that an audit finds waiting was waiting ever since its push.
  void check_empty_pops(const queue_operation& audit) {
    if (audit.taken == audit.jobs.size())
      return;
    const auto push = pushes_.find(audit.jobs[audit.taken]);
    for (const auto& x : all_)
      if (
        x.call == queue_call::pop && x.job.empty() && push != pushes_.end()
        && precedes(*push->second, x) && precedes(x, audit))
        report(property::fresh, "was called empty while it had " + push->first);
  }

  void check_audit(const queue_operation& x) {
    if (x.count != std::ssize(x.jobs))
      report(
        property::linearizable,
        fmt::format("has {} jobs and the count {}", x.jobs.size(), x.count));
    if (!std::ranges::equal(x.jobs, std::span{sequence_}.first(x.jobs.size())))
      report(property::ordered, "had two different sequences of jobs");
    for (const auto& job : x.jobs)
      if (!pushes_.contains(job))
        report(property::nothing_invented, "has " + job + ", which nobody pushed");
    auto may_have_popped = std::size_t{0};
    for (const auto& other : all_) {
      const auto is_pop = other.call == queue_call::pop;
      if (is_pop && !precedes(x, other) && (!other.returned || !other.job.empty()))
        ++may_have_popped;
      const auto end = is_pop ? x.taken : x.jobs.size();
      if (precedes(other, x) && !other.job.empty() && place_of(other.job) >= end)
        report(
          property::nothing_lost,
          fmt::format("has lost the {} of {}", is_pop ? "pop" : "push", other.job));
    }
    if (x.taken > may_have_popped)
      report(
        property::nothing_twice,
        fmt::format("has given out {} jobs to {} pops", x.taken, may_have_popped));
    check_empty_pops(x);
  }

  std::span<const queue_operation> all_;
  violations* found_;
  std::map<std::string, const queue_operation*> pushes_;
  std::vector<std::string> sequence_; // The jobs of the longest audit.
  std::map<std::string, std::size_t> places_;
  std::set<std::string> popped_;
};

} // namespace

std::vector<command_words> commands_of(const queue_operation& x) {
  const auto waiting = x.queue + ":waiting";
  const auto taken = x.queue + ":taken";
  const auto count = x.queue + ":count";
  if (x.call == queue_call::audit)
    return {{"eval", audit_script, "3", waiting, taken, count}};
  if (x.call == queue_call::push && x.form == queue_form::script)
    return {{"eval", push_script, "3", waiting, taken, count, padded_job(x.job)}};
  if (x.call == queue_call::push)
    return {{"rpush", waiting, padded_job(x.job)}, {"incr", count}};
  if (x.form == queue_form::script)
    return {{"eval", pop_script, "2", waiting, taken}};
  if (x.form == queue_form::blocking)
    return {{"blmove", waiting, taken, "left", "right", "0.8"}};
  return {{"lmove", waiting, taken, "left", "right"}};
}

bool take_reply(std::string_view reply, queue_operation& x) {
  if (x.call == queue_call::pop && reply == "*-1\r\n")
    return x.form == queue_form::blocking;
  const auto value = router::redis::read_reply(reply);
  if (!value)
    return false;
  if (const auto* scalar = std::get_if<router::redis::resp_scalar>(&*value))
    return x.call == queue_call::pop && take_popped(*scalar, x);
  const auto& array = std::get<router::redis::resp_array>(*value);
  const auto is_number = [&](std::size_t i) {
    return i < array.size() && std::holds_alternative<std::int64_t>(array[i]);
  };
  if (x.call == queue_call::audit)
    return is_number(0) && is_number(1) && take_audit(array, x);
  if (x.call == queue_call::pop || !is_number(0) || !is_number(array.size() - 1))
    return false;
  x.count = std::get<std::int64_t>(array.back());
  return x.count > 0;
}

queue_operation queue_histories::begin(std::int64_t now, random_source& random) {
  using kind = std::pair<queue_call, queue_form>;
  constexpr auto kinds = std::array{
    kind{queue_call::push, queue_form::transaction},
    kind{queue_call::push, queue_form::transaction},
    kind{queue_call::push, queue_form::script},
    kind{queue_call::push, queue_form::script},
    kind{queue_call::pop, queue_form::plain},
    kind{queue_call::pop, queue_form::script},
    kind{queue_call::pop, queue_form::blocking},
    kind{queue_call::pop, queue_form::blocking},
    kind{queue_call::audit, queue_form::script}};
  const auto [call, form] = kinds[random.below(kinds.size())];
  const auto number = begun_count_++;
  auto result = queue_operation{
    name_ + std::to_string(number / queue_operations_max), call, form, now};
  if (call == queue_call::push)
    result.job = "j" + std::to_string(number);
  return result;
}

violations queue_histories::check() const {
  auto result = violations{};
  for (const auto& [name, operations] : seen_)
    queue_judge{operations, result}.check();
  return result;
}

} // namespace troupe::lab
