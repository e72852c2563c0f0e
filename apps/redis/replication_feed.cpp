#include "apps/redis/replication_feed.hpp"

#include "actors/base/text.hpp"
#include "apps/backup/progress.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

using namespace std::chrono_literals;

constexpr auto any_count = std::numeric_limits<std::uint64_t>::max();

/// A Redis pings every 10 s, and waits this long for its own master.
constexpr auto feed_silence_min = duration{60s};

/// What a Redis accepts from its clients.
constexpr auto feed_limits = router::redis::resp_limits{
  .argument_count_max = std::size_t{1} << 25,
  .bulk_max = mib(512),
  .request_max = mib(1'024)};

error with_replica_advice(const error& why) {
  if (why != ec::unexpected_answer)
    return why;
  return fail(
    ec::unexpected_answer,
    sentence_of(why)
      + ". This server takes no replicas: name the Redis to copy from, not a port of "
        "troupe. If a hosted Redis forbids replicas, import its export");
}

} // namespace

expected<std::string> replication_feed::next_line(const std::function<error()>& waiting) {
  for (;;) {
    auto line = link_.read_line();
    if (!line || !line->empty())
      return line;
    if (auto why = waiting())
      return why;
  }
}

expected<sync_answer> replication_feed::start(
  const std::string& id, std::uint64_t offset, const std::function<error()>& waiting) {
  is_streaming_ = false;
  auto why = spool_.create_spool(options_->spool_directory);
  if (!why)
    why = link_.open();
  if (why)
    return why;
  if (const auto reply = link_.ask({"REPLCONF", "capa", "eof", "capa", "psync2"}); !reply)
    return with_replica_advice(reply.error());
  // Without this, Valkey 9 only closes the link if the format of Redis 7 cannot hold a key.
  // Redis refuses the option, and the next step finds a lost link.
  static_cast<void>(link_.ask({"REPLCONF", "version", "9.0.0"}));
  const auto next = id.empty() ? std::string{"-1"} : std::to_string(offset + 1);
  why = link_.send({"PSYNC", id.empty() ? std::string_view{"?"} : id, next});
  const auto line = why ? expected<std::string>{why} : next_line(waiting);
  if (!line)
    return with_replica_advice(line.error());
  const auto words = split(*line, ' ');
  auto result
    = sync_answer{words[0] == "+FULLRESYNC", words.size() > 1 ? words[1] : id, offset};
  const auto first
    = words.size() == 3 ? router::redis::parse_integer(words[2]).value_or(-1) : -1;
  if (result.needs_copy ? first < 0 : (words[0] != "+CONTINUE" || id.empty()))
    return link_.unexpected(*line);
  if (result.needs_copy)
    result.offset = static_cast<std::uint64_t>(first);
  first_offset_ = offset_ = confirmed_ = result.offset;
  parsed_bytes_ = 0;
  parser_ = router::redis::resp_parser{feed_limits};
  arrivals_.clear();
  end_ = {};
  heard_at_ = clock::now();
  has_copy_ = false;
  is_streaming_ = !result.needs_copy;
  return result;
}

error replication_feed::receive_copy(
  data_file& into, const std::function<error()>& waiting) {
  // Without a disk, the Redis does not know the size. It names the bytes that follow the end.
  constexpr auto marked = std::string_view{"$EOF:"};
  const auto line = next_line(waiting);
  if (!line)
    return line.error();
  const auto mark
    = line->starts_with(marked) ? line->substr(marked.size()) : std::string{};
  const auto size = router::redis::parse_integer(line->substr(1)).value_or(-1);
  if (mark.empty() && (size < 0 || !line->starts_with('$')))
    return link_.unexpected(*line);
  auto left = mark.empty() ? static_cast<std::uint64_t>(size) : any_count;
  auto tail = std::string{};
  auto said_at = clock::now();
  while (mark.empty() ? left > 0 : tail != mark) {
    const auto bytes = link_.receive(left);
    if (!bytes)
      return bytes.error();
    if (auto why = into.append(*bytes))
      return why;
    left -= bytes->size();
    tail += bytes->substr(bytes->size() - std::min(bytes->size(), mark.size()));
    tail.erase(0, tail.size() - std::min(tail.size(), mark.size()));
    if (clock::now() - said_at > 2s) {
      said_at = clock::now();
      backup::say(fmt::format("receiving: {} MB", into.size() / 1'000'000));
    }
    if (auto why = waiting())
      return why;
  }
  into.drop_last(mark.size());
  is_streaming_ = true;
  heard_at_ = clock::now();
  acknowledge(); // After a copy without a disk, the commands begin only with this.
  return {};
}

void replication_feed::acknowledge() {
  acknowledged_at_ = clock::now();
  if (!end_) // After a failure, `pump` still finds the rest, and then the end.
    static_cast<void>(
      link_.send({"REPLCONF", "ACK", std::to_string(has_copy_ ? confirmed_ : 0)}));
}

void replication_feed::pump(duration wait) {
  constexpr auto reads_max = 256;
  for (auto i = 0; is_streaming_ && !end_ && i < reads_max; ++i) {
    const auto bytes = link_.poll(any_count, i == 0 ? wait : duration{});
    const auto now = clock::now();
    if (bytes && bytes->empty()) {
      if (now - heard_at_ > std::max<duration>(feed_silence_min, options_->deadline))
        end_ = link_.lost("it has become silent");
      break;
    }
    heard_at_ = now;
    if (arrivals_.empty() || now - arrivals_.back().second > 1s)
      arrivals_.emplace_back(received(), now);
    end_ = bytes ? spool_.append(*bytes) : bytes.error();
  }
  if (is_streaming_ && clock::now() - acknowledged_at_ > 1s)
    acknowledge();
}

void replication_feed::confirm(std::uint64_t offset) {
  if (has_copy_ && offset == confirmed_)
    return;
  has_copy_ = true;
  confirmed_ = offset;
  while (arrivals_.size() > 1 && arrivals_[1].first <= offset)
    arrivals_.pop_front();
  if (offset == received())
    arrivals_.clear();
  acknowledge();
}

duration replication_feed::lag_time() const {
  return arrivals_.empty() ? duration{} : clock::now() - arrivals_.front().second;
}

expected<bool> replication_feed::next_command(std::vector<std::string_view>& words) {
  using outcome = router::redis::resp_parser::outcome;
  for (;;) {
    const auto found = parser_.next(words);
    if (found == outcome::request) {
      offset_ = first_offset_ + parsed_bytes_ - parser_.pending_bytes();
      return true;
    }
    if (found != outcome::more)
      return fail(
        ec::malformed, fmt::format(
                         "cannot read the command of the Redis behind offset {}: {}",
                         offset_, parser_.failure()));
    parser_.free_if_above(std::size_t{4} << 20);
    if (parsed_bytes_ == spool_.size())
      return false;
    const auto bytes = spool_.read(parsed_bytes_);
    if (!bytes)
      return bytes.error();
    std::ranges::copy(*bytes, parser_.space(bytes->size()).begin());
    parser_.received(bytes->size());
    parsed_bytes_ += bytes->size();
    spool_.forget_before(parsed_bytes_);
  }
}

} // namespace troupe::apps::redis
