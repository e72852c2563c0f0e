#include "router/redis/port/transaction_jobs.hpp"

#include "router/redis/protocol/reply_parts.hpp"

#include <deque>
#include <utility>

namespace troupe::router::redis {

namespace {

class watch_job final : public port_job {
public:
  explicit watch_job(request_arguments keys)
      : keys_{keys.begin(), keys.end()}, bytes_{bytes_of_words(keys)} {}

  std::optional<std::string> advance(job_steps& steps) override {
    auto& to = steps.current_transaction();
    if (!std::exchange(is_sent_, true)) {
      auto command = data_command{};
      command.spec = &watch_versions_spec();
      command.arguments.assign(keys_.begin(), keys_.end());
      steps.send(std::move(command), to.watched_slot());
    }
    if (!reply_)
      return std::nullopt;
    const auto versions = elements_of_reply(*reply_);
    if (!versions || versions->size() != keys_.size()) {
      to.watch_failed();
      return reply_;
    }
    for (std::size_t i = 0; i < keys_.size(); ++i)
      to.watch(keys_[i], (*versions)[i]);
    return simple_reply("OK");
  }

  void answered(std::string reply) override { reply_ = std::move(reply); }
  [[nodiscard]] std::size_t held_bytes() const override { return bytes_; }

private:
  std::vector<std::string> keys_;
  std::size_t bytes_;
  bool is_sent_ = false;
  std::optional<std::string> reply_;
};

class exec_job final : public port_job {
public:
  exec_job(
    queued_transaction x, const transaction_plan& plan, std::uint64_t seed,
    std::size_t reply_bytes_max)
      : what_{std::move(x)}, seed_{seed}, reply_bytes_max_{reply_bytes_max},
        replies_(what_.commands().size()) {
    const auto early_count = what_.early_count();
    auto late = std::vector<std::size_t>{};
    for (std::size_t i = 0; i < replies_.size(); ++i) {
      const auto& command = what_.commands()[i];
      // A later EVALSHA may need the script.
      if (
        !command.is_in_record && (i < early_count || command.spec->name == "script|load"))
        todo_.push_back(i);
      else if (!command.is_in_record)
        late.push_back(i);
    }
    todo_.insert(todo_.end(), plan.need_tasks.begin(), plan.need_tasks.end());
    todo_.push_back(the_record);
    todo_.insert(todo_.end(), late.begin(), late.end());
  }

  std::optional<std::string> advance(job_steps& steps) override {
    while (!is_waiting_ && failure_.empty() && !todo_.empty()) {
      is_waiting_ = true;
      if (todo_.front() == the_record)
        send_record(steps);
      else
        run_command(todo_.front(), steps);
    }
    if (is_waiting_)
      return std::nullopt;
    if (!failure_.empty())
      return failure_;
    auto result = std::string{};
    put_array(result, replies_.size());
    for (const auto& x : replies_)
      result += x;
    return result;
  }

  void answered(std::string reply) override {
    reply_bytes_ += reply.size();
    if (todo_.front() != the_record) {
      replies_[todo_.front()] = std::move(reply);
    } else if (const auto all = elements_of_reply(reply);
               all && all->size() == sent_.size()) {
      for (std::size_t i = 0; i < sent_.size(); ++i)
        replies_[sent_[i]] = (*all)[i];
    } else {
      failure_
        = std::move(reply); // An error, or the null for a watched key that has changed.
    }
    todo_.pop_front();
    is_waiting_ = false;
  }

  [[nodiscard]] std::size_t held_bytes() const override {
    return what_.held_bytes() + reply_bytes_;
  }

private:
  static constexpr auto the_record = ~std::size_t{0};

  void run_command(std::size_t index, job_steps& steps) {
    const auto& command = what_.commands()[index];
    if (reply_bytes_ > reply_bytes_max_)
      answered(
        error_reply("ERR not executed: the reply to EXEC exceeds resp.request_max"));
    else
      steps.run(*command.spec, command.words);
  }

  // The earlier steps may have loaded scripts, so the plan is made again.
  void send_record(job_steps& steps) {
    auto plan = what_.plan(steps.client(), steps.environment(), seed_);
    for (auto& [index, reply] : plan.errors)
      replies_[index] = std::move(reply);
    sent_ = std::move(plan.in_record);
    if (!plan.refusal.empty())
      answered(std::move(plan.refusal));
    else if (plan.record)
      steps.send_write(*std::move(plan.record), slot_for(steps.client(), plan.of_keys));
    else
      answered("*0\r\n");
  }

  queued_transaction what_;
  std::uint64_t seed_;
  std::size_t reply_bytes_max_;
  std::vector<std::string> replies_;
  std::size_t reply_bytes_ = 0;
  std::deque<std::size_t> todo_;  // Indexes of commands, and `the_record`.
  bool is_waiting_ = false;       // For the first of them.
  std::vector<std::size_t> sent_; // The commands in the record.
  std::string failure_;
};

} // namespace

std::unique_ptr<port_job> make_watch_job(request_arguments keys) {
  return std::make_unique<watch_job>(keys);
}

std::unique_ptr<port_job> make_exec_job(
  queued_transaction x, const transaction_plan& plan, std::uint64_t seed,
  std::size_t reply_bytes_max) {
  return std::make_unique<exec_job>(std::move(x), plan, seed, reply_bytes_max);
}

} // namespace troupe::router::redis
