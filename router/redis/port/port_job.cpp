#include "router/redis/port/port_job.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "storage/model/key_slot.hpp"

#include <array>
#include <deque>
#include <map>
#include <utility>

namespace troupe::router::redis {

namespace {

class split_job final : public port_job {
public:
  split_job(const data_command& x, std::size_t reply_bytes_max)
      : spec_{x.spec}, arguments_{x.arguments.begin(), x.arguments.end()},
        step_{static_cast<std::size_t>(x.spec->keys.step)},
        argument_bytes_{bytes_of_words(x.from(0))}, reply_bytes_max_{reply_bytes_max} {
    for (std::size_t i = 0; i < arguments_.size(); i += step_)
      parts_[storage::key_slot(arguments_[i])].push_back(i);
    unsent_ = unanswered_ = parts_.begin();
    if (spec_->name == "mget")
      values_.resize(arguments_.size());
  }

  std::optional<std::string> advance(job_steps& steps) override {
    // The replies of rows that are near need no time, so only a few are taken at once.
    for (auto count = 0; count < 8 && wants_to_send() && steps.has_room();
         ++count, ++unsent_) {
      auto part = data_command{};
      part.spec = spec_;
      for (const auto first : unsent_->second)
        for (auto i = first; i < first + step_; ++i)
          part.arguments.emplace_back(arguments_[i]);
      steps.send(std::move(part), unsent_->first);
    }
    if (unanswered_ != unsent_ || wants_to_send())
      return std::nullopt;
    return result();
  }

  void answered(std::string reply) override {
    const auto& places = (unanswered_++)->second;
    if (reply.starts_with('-')) {
      if (failure_.empty())
        failure_ = std::move(reply);
      return;
    }
    has_success_ = true;
    if (reply.starts_with(':'))
      sum_
        += parse_integer(std::string_view{reply}.substr(1, reply.size() - 3)).value_or(0);
    else if (!values_.empty() && failure_.empty())
      take_values(reply, places);
  }

  [[nodiscard]] std::size_t held_bytes() const override {
    return argument_bytes_ + value_bytes_;
  }

private:
  /// For each slot, where its keys are among the arguments.
  using key_places = std::map<slot, std::vector<std::size_t>>;

  [[nodiscard]] bool wants_to_send() const {
    return unsent_ != parts_.end() && failure_.empty();
  }

  void take_values(std::string_view reply, const std::vector<std::size_t>& places) {
    const auto values = elements_of_reply(reply);
    if (!values || values->size() != places.size())
      failure_ = error_reply("ERR the shard's answer was not understood");
    else if (value_bytes_ + reply.size() > reply_bytes_max_)
      failure_
        = error_reply("ERR the reply exceeds resp.request_max; ask for fewer keys");
    if (!failure_.empty())
      return;
    value_bytes_ += reply.size();
    for (std::size_t i = 0; i < places.size(); ++i)
      values_[places[i]] = (*values)[i];
  }

  [[nodiscard]] std::string result() const {
    // Most errors promise that nothing was executed.
    if (!failure_.empty() && has_success_ && is_write(spec_->id))
      return "-UNKNOWN the command was executed for only some of its keys: "
             + failure_.substr(1);
    if (!failure_.empty())
      return failure_;
    if (values_.empty())
      return step_ == 2 ? simple_reply("OK") : integer_reply(sum_);
    auto out = std::string{};
    put_array(out, values_.size());
    for (const auto& x : values_)
      out += x;
    return out;
  }

  const command_spec* spec_;
  std::vector<std::string> arguments_;
  std::size_t step_;
  std::size_t argument_bytes_;
  std::size_t reply_bytes_max_;
  key_places parts_;
  key_places::const_iterator unsent_;
  key_places::const_iterator unanswered_;

  std::vector<std::string> values_; // The replies of MGET.
  std::size_t value_bytes_ = 0;
  std::int64_t sum_ = 0;
  std::string failure_; // The first one.
  bool has_success_ = false;
};

} // namespace

bool can_split(const command_spec& x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"del", "exists", "mget", "mset", "touch", "unlink"});
  return has_element(names, x.name);
}

std::unique_ptr<port_job>
make_split_job(const data_command& x, std::size_t reply_bytes_max) {
  return std::make_unique<split_job>(x, reply_bytes_max);
}

// -- transactions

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
      if (is_flush(*what_.commands()[todo_.front()].spec) && leaves_doubt(reply))
        failure_ = reply; // It could delete what the further steps write.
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
