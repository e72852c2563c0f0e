#include "router/redis/port/config_commands.hpp"

#include "actors/base/text.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto config_request_bytes_max = std::size_t{64} << 10;

struct config_entry {
  std::string value;
  port_feature* owner = nullptr; ///< Null: it cannot be set.
};

std::map<std::string, config_entry>
config_entries(const client_state& client, const port_environment& in) {
  auto result = std::map<std::string, config_entry>{
    {"appendonly", {"yes"}}, // Acknowledged writes are on disk.
    {"cluster-enabled", {client.is_standalone() ? "no" : "yes"}},
    {"latency-monitor-threshold", {"0"}},
    {"maxclients", {std::to_string(in.info.connection_count_max)}},
    {"port", {std::to_string(in.info.port)}},
    {"save", {""}},
    {"slowlog-log-slower-than", {"-1"}},
    {"timeout", {"0"}}};
  if (in.features == nullptr)
    return result;
  for (auto* feature : in.features->all()) {
    auto values = config_values{};
    feature->add_config(port_client_of(client), values);
    for (auto& [name, value] : values)
      result[name] = {std::move(value), feature};
  }
  return result;
}

class config_set_job final : public port_job {
public:
  explicit config_set_job(request_arguments pairs)
      : words_{pairs.begin(), pairs.end()}, bytes_{bytes_of_words(pairs)} {}

  std::optional<std::string> advance(job_steps& steps) override {
    if (is_waiting_)
      return std::nullopt;
    if (owners_.empty())
      failure_ = find_owners(steps);
    if (!failure_.empty())
      return failure_;
    if (done_count_ == owners_.size())
      return simple_reply("OK");
    is_waiting_ = true;
    steps.start([owner = owners_[done_count_], client = port_client_of(steps.client()),
                 name = lower_case(words_[2 * done_count_]),
                 value = words_[2 * done_count_ + 1]](task_done done) {
      owner->set_config(client, name, value, std::move(done));
    });
    return std::nullopt;
  }

  void answered(std::string reply) override {
    is_waiting_ = false;
    ++done_count_;
    if (reply.starts_with('-'))
      failure_ = std::move(reply);
  }

  [[nodiscard]] std::size_t held_bytes() const override { return bytes_; }

private:
  /// Returns an error, or nothing.
  std::string find_owners(const job_steps& steps) {
    if (words_.size() % 2 != 0)
      return error_reply("ERR syntax error");
    const auto known = config_entries(steps.client(), steps.environment());
    auto names = std::set<std::string>{};
    for (std::size_t i = 0; i < words_.size(); i += 2) {
      const auto shown = words_[i].substr(0, 128);
      const auto found = known.find(lower_case(shown));
      if (found == known.end())
        return error_reply(
          "ERR Unknown option or number of arguments for CONFIG SET - '" + shown + "'");
      auto* owner = found->second.owner;
      if (owner == nullptr || !names.insert(found->first).second)
        return error_reply(
          "ERR CONFIG SET failed (possibly related to argument '" + shown + "') - "
          + (owner == nullptr ? "can't set immutable config" : "duplicate parameter"));
      owners_.push_back(owner);
    }
    return {};
  }

  std::vector<std::string> words_;
  std::size_t bytes_;
  std::vector<port_feature*> owners_;
  std::size_t done_count_ = 0;
  bool is_waiting_ = false;
  std::string failure_;
};

} // namespace

std::string config_get_reply(
  request_arguments patterns, const client_state& client, const port_environment& in) {
  if (bytes_of_words(patterns) > config_request_bytes_max)
    return error_reply("ERR the patterns are longer than 64 KiB");
  auto known = config_entries(client, in);
  std::erase_if(known, [&](const auto& x) {
    return std::ranges::none_of(patterns, [&](std::string_view pattern) {
      return matches_pattern(lower_case(pattern), x.first);
    });
  });
  auto result = std::string{};
  put_map(result, client.protocol, known.size());
  for (const auto& [name, entry] : known)
    put_pair(result, name, entry.value);
  return result;
}

std::unique_ptr<port_job> make_config_set_job(request_arguments pairs) {
  return std::make_unique<config_set_job>(pairs);
}

} // namespace troupe::router::redis
