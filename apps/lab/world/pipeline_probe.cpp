#include "apps/lab/world/pipeline_probe.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/reply.hpp"

#include <chrono>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto pipeline_length_max = std::uint64_t{12};
constexpr auto pipeline_pause_max = duration{std::chrono::milliseconds{600}};
constexpr auto pipeline_deadline = duration{std::chrono::seconds{2}};
constexpr auto pipeline_timeout = 4 * pipeline_deadline;

std::vector<std::string> values_in(std::string_view reply) {
  auto result = std::vector<std::string>{};
  for (const auto& line : split(reply, '\n'))
    if (line.starts_with('v'))
      result.emplace_back(trimmed(line, "\r"));
  return result;
}

write_fate fate_of(const expected<router::data_reply>& x) {
  if (x)
    return x->reply.starts_with('-') ? write_fate::unknown : write_fate::done;
  return x.error() == ec::deadline_exceeded ? write_fate::unknown : write_fate::refused;
}

bool may_be_text(
  const std::vector<ledger_entry>& sets, const std::vector<std::string>& shown) {
  // NOLINTNEXTLINE(modernize-loop-convert): clang-tidy 14 cannot parse views::reverse.
  for (auto i = sets.rbegin(); i != sets.rend(); ++i) {
    if (i->fate != write_fate::refused && shown == std::vector{i->text})
      return true;
    if (i->fate == write_fate::done)
      return false;
  }
  return shown.empty();
}

bool may_be_list(
  const std::vector<ledger_entry>& pushes, const std::vector<std::string>& shown) {
  auto next = shown.begin();
  for (const auto& x : pushes) {
    if (x.fate != write_fate::refused && next != shown.end() && *next == x.text)
      ++next;
    else if (x.fate == write_fate::done)
      return false;
  }
  return next == shown.end();
}

} // namespace

pipeline_probe::pipeline_probe(probe_environment in, random_source random)
    : in_{std::move(in)}, random_{random} {}

void pipeline_probe::act_later() {
  ++round_;
  in_.engine->after(random_.between(duration{}, pipeline_pause_max), [this] { act(); });
}

void pipeline_probe::disconnect() {
  if (client_)
    client_->close();
  client_.reset();
  pipe_.reset();
}

bool pipeline_probe::connect() {
  if (client_ && client_->is_open() && !random_.chance(0.2))
    return true;
  disconnect();
  auto& to = in_.any_machine(random_);
  if (!data_connection::accepts(to))
    return false;
  client_ = std::make_shared<ordered_client>(in_, to, pipeline_deadline, random_.fork());
  pipe_ = std::make_shared<command_pipe>(
    command_pipe::environment{.engine = in_.engine, .client = {}, .ordered = client_},
    to.config().of<router::redis::resp_pipeline_config>(), random_.fork());
  return true;
}

void pipeline_probe::act() {
  if (stopped_)
    return disconnect();
  if (!connect())
    return act_later();
  has_failed_ = false;
  sets_.clear();
  pushes_.clear();
  auto keys = model{fmt::format("{{p{}}}", round_)};
  for (auto left = random_.between(2, pipeline_length_max); left > 0; --left) {
    const auto x = next_step(keys);
    pipe_->buffer(x.words, [this, x, round = round_](const auto& got) {
      if (round == round_)
        check(x, got);
    });
  }
  pipe_->send(
    {"del", keys.tag + "text", keys.tag + "list"}, [this, round = round_](const auto&) {
      if (round == round_)
        act_later();
    });
  await_reply();
}

void pipeline_probe::await_reply() {
  in_.engine->after(pipeline_timeout, [this, round = round_, count = reply_count_] {
    if (round != round_)
      return;
    if (client_->is_open() && count != reply_count_)
      return await_reply();
    if (client_->is_open())
      in_.violated("pipelines: a command gets no reply within four deadlines");
    disconnect();
    act_later();
  });
}

pipeline_probe::step pipeline_probe::next_step(model& keys) {
  using namespace router::redis;
  const auto value = fmt::format("v{:030}", ++value_count_);
  auto reply = std::string{};
  switch (random_.below(4)) {
    case 0:
      keys.text = value;
      return {{"set", keys.tag + "text", value}, simple_reply("OK")};
    case 1:
      if (keys.text)
        put_bulk(reply, *keys.text);
      return {{"get", keys.tag + "text"}, keys.text ? reply : "$-1\r\n"};
    case 2:
      keys.list.push_back(value);
      return {{"rpush", keys.tag + "list", value}, integer_reply(std::ssize(keys.list))};
    default:
      put_array(reply, keys.list.size());
      for (const auto& x : keys.list)
        put_bulk(reply, x);
      return {{"lrange", keys.tag + "list", "0", "-1"}, reply};
  }
}

bool pipeline_probe::fits_fates(const step& x, const std::string& reply) const {
  if (x.words.front() == "get")
    return may_be_text(sets_, values_in(reply));
  return x.words.front() != "lrange" || may_be_list(pushes_, values_in(reply));
}

void pipeline_probe::check(const step& x, const expected<router::data_reply>& got) {
  ++reply_count_;
  const auto fate = fate_of(got);
  if (x.words.front() == "set")
    sets_.push_back({x.words.back(), fate});
  else if (x.words.front() == "rpush")
    pushes_.push_back({x.words.back(), fate});
  if (fate != write_fate::done) {
    has_failed_ = true;
    return;
  }
  checked_count_ += has_failed_ ? 0 : 1;
  if (has_failed_ ? !fits_fates(x, got->reply) : got->reply != x.reply)
    in_.violated(fmt::format(
      "pipelines: '{}' got {:?} instead of {:?}", join(x.words, " "), got->reply,
      x.reply));
}

} // namespace troupe::lab
