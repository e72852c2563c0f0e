#include "router/redis/port/split_job.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply_parts.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <array>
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

  std::vector<std::string> values_; // Of MGET.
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

} // namespace troupe::router::redis
