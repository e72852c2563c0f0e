#include "apps/lab/world/renewal_probe.hpp"

#include "actors/base/text.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/reply.hpp"
#include "storage/model/key_slot.hpp"

#include <chrono>
#include <string_view>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto renewal_pause_max = duration{std::chrono::milliseconds{600}};
constexpr auto renewal_deadline = duration{std::chrono::seconds{2}};
constexpr auto brief_life_min = duration{std::chrono::milliseconds{150}};
constexpr auto brief_life_max = duration{std::chrono::milliseconds{400}};
constexpr auto renewed_read_after_max = duration{std::chrono::seconds{2}};
constexpr auto renewal_tag_count = std::uint64_t{4};

// Hashes with so many fields are families of rows.
constexpr auto renewed_field_count = 130;

storage::command redis_command_of(const std::vector<std::string>& x) {
  return router::redis::encode_request(std::vector<std::string_view>{x.begin(), x.end()});
}

std::string whole_milliseconds(duration x) {
  return std::to_string(x / std::chrono::milliseconds{1});
}

} // namespace

void renewal_probe::start() {
  later(random_.between(duration{}, renewal_pause_max), [this] {
    start();
    const auto tag = random_.below(renewal_tag_count);
    const auto key = fmt::format("{{brief{}}}{}", tag, ++key_count_);
    const auto life = random_.between(brief_life_min, brief_life_max);
    if (random_.chance(0.8))
      use_string(key, life);
    else
      use_hash(key, life);
  });
}

void renewal_probe::later(duration pause, std::function<void()> step) {
  in_.engine->after(pause, [this, step = std::move(step)] {
    if (!stopped_)
      step();
  });
}

// The store has a write only after a while, so a search may still find the former row.
duration renewal_probe::about(duration life) {
  return life - random_.between(duration{}, brief_life_min);
}

void renewal_probe::write(const words& command, const reply_handler& answered) {
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client || stopped_)
    return;
  ask<router::data_reply>(
    in_.engine->system(), client, 2 * renewal_deadline,
    router::data_write_request{
      std::nullopt, storage::key_slot(command.at(1)), redis_command_of(command),
      storage::ack_mode::quorum, renewal_deadline},
    [answered](const router::data_reply& x) { answered(x.reply); }, [](const error&) {});
}

void renewal_probe::use_string(const std::string& key, duration life) {
  if (random_.chance(0.5))
    return write({"set", key, "first"}, [=, this](const std::string&) {
      expire_and_persist({"get", key}, "first", life);
    });
  const auto renewed = [this, key](const std::string&) {
    expect_later({"get", key}, router::redis::bulk_reply("second"));
  };
  write(
    {"set", key, "first", "px", whole_milliseconds(life)}, [=, this](const std::string&) {
      later(about(life), [=, this] { write({"set", key, "second"}, renewed); });
    });
}

void renewal_probe::use_hash(const std::string& key, duration life) {
  auto command = words{"hset", key};
  for (auto i = 0; i < renewed_field_count; ++i)
    command.insert(command.end(), {std::to_string(i), "first"});
  write(command, [=, this](const std::string&) {
    expire_and_persist({"hget", key, "0"}, "first", life);
  });
}

void renewal_probe::expire_and_persist(
  const words& read, const std::string& value, duration life) {
  using namespace router::redis;
  const auto renewed = [=, this](const std::string& reply) {
    expect_later(read, reply == integer_reply(1) ? bulk_reply(value) : nil_reply());
  };
  write({"pexpire", read.at(1), whole_milliseconds(life)}, [=, this](const std::string&) {
    later(about(life), [=, this] { write({"persist", read.at(1)}, renewed); });
  });
}

void renewal_probe::expect_later(const words& read, const std::string& reply) {
  const auto judge = [=, this](const router::data_reply& x) {
    ++judged_count_;
    if (x.reply != reply)
      in_.violated(fmt::format(
        "expiry: after a renewal, '{}' gets {:?} instead of {:?}", join(read, " "),
        x.reply, reply));
  };
  later(random_.between(duration{}, renewed_read_after_max), [=, this] {
    auto request = router::data_read_request{};
    request.in = storage::key_slot(read.at(1));
    request.what = redis_command_of(read);
    request.time_left = renewal_deadline;
    if (const auto client = in_.any_actor<router::data_client_actor>(random_))
      ask<router::data_reply>(
        in_.engine->system(), client, 2 * renewal_deadline, std::move(request), judge,
        [](const error&) {});
  });
}

} // namespace troupe::lab
