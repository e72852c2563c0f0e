#include "apps/redis/steps.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/rdb/dump_payload.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <vector>

#include <fmt/format.h>

namespace troupe::apps::redis {

using namespace router::redis;

namespace {

// Some milliseconds of a master. If these change, so must the identity of an import.
constexpr auto piece_count_max = std::size_t{2'048};
constexpr auto piece_bytes_max = std::size_t{256} << 10;

} // namespace

std::uint64_t held(std::int64_t expire_at_ms) {
  constexpr auto latest = static_cast<std::int64_t>(held_expiry - 1);
  return held_expiry
         + static_cast<std::uint64_t>(std::clamp<std::int64_t>(expire_at_ms, 1, latest));
}

bool value_cutter::add(const value_item& x) {
  if (count_ == piece_count_max || items_.size() >= piece_bytes_max)
    cut(false);
  put_item(items_, x);
  ++count_;
  return !failure_;
}

error value_cutter::finish() {
  if (count_ > 0)
    cut(true);
  return failure_;
}

void value_cutter::cut(bool is_last) {
  piece_.items = items_;
  piece_.is_last = is_last;
  if (!failure_)
    failure_ = (*to_)({in_, piece_command(in_, piece_), count_});
  piece_.is_first = false;
  items_.clear();
  count_ = 0;
}

// -- replicated commands

namespace {

using word_list = std::vector<std::string_view>;

constexpr auto part_words_max = std::size_t{8'192};
constexpr auto part_bytes_max = std::size_t{1} << 20;

/// A command that has the same effect when its elements are in several commands.
struct divisible_command {
  std::string_view name;
  std::size_t
    head; ///< Words that each part repeats. If 1, each element begins with a key.
  std::size_t element_words;
};

constexpr auto divisible_commands = std::to_array<divisible_command>({
  {"del", 1, 1},
  {"unlink", 1, 1},
  {"mset", 1, 2},
  {"hdel", 2, 1},
  {"hmset", 2, 2},
  {"hset", 2, 2},
  {"lpush", 2, 1},
  {"lpushx", 2, 1},
  {"rpush", 2, 1},
  {"rpushx", 2, 1},
  {"sadd", 2, 1},
  {"srem", 2, 1},
  {"zadd", 2, 2},
  {"zrem", 2, 1},
  {"xack", 3, 1},
  {"xdel", 2, 1},
});

struct time_word {
  std::string_view command;
  std::string_view option; ///< The option of SET.
  std::int64_t unit_ms;
  bool is_relative;
};

constexpr auto time_words = std::to_array<time_word>({
  {"expire", "ex", 1'000, true},
  {"pexpire", "px", 1, true},
  {"expireat", "exat", 1'000, false},
  {"pexpireat", "pxat", 1, false},
});

class translator {
public:
  translator(
    request_arguments words, const translation_terms& terms, const command_sink& to)
      : original_{words}, words_{words.begin(), words.end()},
        name_{lower_case(words.front())}, terms_{terms}, to_{to} {}

  error run() {
    if (name_ == "restore" || name_ == "restore-asking")
      return restore();
    if (auto why = check_supported())
      return why;
    if (!hold_expiry())
      return refusal("its time is malformed");
    if (name_ == "xadd" || name_ == "xtrim")
      drop_trim_limit();
    if (name_ == "msetnx") // Redis sends it only if it has set the keys.
      words_[0] = name_ = "mset";
    if (name_ == "hsetex")
      simplify_hsetex();
    for (const auto& x : divisible_commands)
      if (x.name == name_ && words_.size() > x.head)
        return divide(x);
    return pass(words_);
  }

private:
  [[nodiscard]] error refusal(std::string_view why) const {
    return fail(
      ec::unexpected_answer,
      fmt::format("cannot apply {}: {}", command_description(original_), why));
  }

  [[nodiscard]] bool has_word(std::size_t first, std::string_view word) const {
    return words_.size() > first
           && std::any_of(
             words_.begin() + static_cast<std::ptrdiff_t>(first), words_.end(),
             [word](std::string_view x) { return equals_ignoring_case(x, word); });
  }

  [[nodiscard]] error check_supported() const {
    if (name_ == "eval" || name_ == "evalsha")
      return refusal(
        "the Redis sends scripts, not their effects; set lua-replicate-commands");
    if (uses_two_databases(words_))
      return refusal("it uses two databases");
    for (const auto x : words_)
      if (x.size() > terms_.value_bytes_max)
        return refusal(fmt::format(
          "an argument has {} bytes, and the limit is {} (resp.bulk_max)", x.size(),
          terms_.value_bytes_max));
    return {};
  }

  [[nodiscard]] std::optional<std::uint64_t>
  held_time(std::string_view text, const time_word& form) const {
    const auto number = parse_integer(text);
    if (!number)
      return std::nullopt;
    const auto bound = std::numeric_limits<std::int64_t>::max() / 2 / form.unit_ms;
    return held(
      std::clamp(*number, -bound, bound) * form.unit_ms
      + (form.is_relative ? terms_.now_ms : 0));
  }

  bool replace_time(std::size_t index, const time_word& form, std::string_view word) {
    const auto time
      = index < words_.size() ? held_time(words_[index], form) : std::nullopt;
    if (!time)
      return false;
    words_[index] = time_ = std::to_string(*time);
    words_[word == "pxat" ? index - 1 : 0] = word;
    return true;
  }

  /// Returns false if the time is malformed.
  bool hold_expiry() {
    if ((name_ == "setex" || name_ == "psetex") && words_.size() == 4) {
      words_ = {"set", words_[1], words_[3], name_ == "setex" ? "ex" : "px", words_[2]};
      name_ = "set";
    }
    for (const auto& form : time_words) {
      if (name_ == form.command)
        return replace_time(2, form, "pexpireat");
      for (std::size_t i = 3; name_ == "set" && i < words_.size(); ++i)
        if (equals_ignoring_case(words_[i], form.option))
          return replace_time(i + 1, form, "pxat");
    }
    return true;
  }

  /// Redis turns "~" into "=" for its replicas, and leaves the LIMIT that only "~" allows.
  void drop_trim_limit() {
    for (std::size_t i = 2; i + 1 < words_.size();) {
      const auto word = lower_case(words_[i]);
      const auto at = words_.begin() + static_cast<std::ptrdiff_t>(i);
      if (word == "limit")
        words_.erase(at, at + 2);
      else if (word == "maxlen" || word == "minid")
        i += words_[i + 1] == "=" || words_[i + 1] == "~" ? 3U : 2U;
      else if (word == "nomkstream")
        ++i;
      else
        return;
    }
  }

  /// Redis 8 sends HINCRBYFLOAT as "HSETEX key KEEPTTL FIELDS 1 name value". No field of the
  /// target has an expiry to keep.
  void simplify_hsetex() {
    if (
      words_.size() < 7 || !equals_ignoring_case(words_[2], "keepttl")
      || !equals_ignoring_case(words_[3], "fields"))
      return;
    words_.erase(words_.begin() + 2, words_.begin() + 5);
    words_[0] = name_ = "hset";
  }

  /// The value goes in pieces, so the payload may have any size.
  error restore() {
    if (words_.size() < 4 || !is_dump(words_[3]))
      return refusal("its payload is damaged");
    const auto time = held_time(words_[2], {"", "", 1, !has_word(4, "absttl")});
    if (!time)
      return refusal("its time is malformed");
    const auto limits = rdb_limits{terms_.value_bytes_max};
    const auto read
      = [&](const item_sink& each) { return read_dump(words_[3], limits, each); };
    if (const auto why = read([](const value_item&) { return true; }))
      return refusal(sentence_of(why));
    auto cutter = value_cutter{
      terms_.into->slot_of(words_[1]), words_[1], words_[2] == "0" ? 0 : *time, to_};
    const auto why = read([&cutter](const value_item& x) { return cutter.add(x); });
    return why ? cutter.failure() : cutter.finish();
  }

  error divide(const divisible_command& form) {
    constexpr auto zadd_options
      = std::to_array<std::string_view>({"nx", "xx", "gt", "lt", "ch", "incr"});
    auto head = form.head;
    while (name_ == "zadd" && head < words_.size()
           && has_element(zadd_options, lower_case(words_[head])))
      ++head;
    if ((words_.size() - head) % form.element_words != 0)
      return pass(words_);
    struct part {
      word_list words;
      std::size_t bytes = 0;
    };
    const auto all = request_arguments{words_};
    auto parts = std::map<slot, part>{};
    for (auto i = head; i < all.size(); i += form.element_words) {
      auto& x = parts[terms_.into->slot_of(all[head == 1 ? i : 1])];
      if (x.words.size() >= part_words_max || x.bytes >= part_bytes_max)
        if (auto why = pass(std::exchange(x, {}).words))
          return why;
      if (x.words.empty())
        x.words.assign(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(head));
      for (const auto word : all.subspan(i, form.element_words)) {
        x.words.push_back(word);
        x.bytes += word.size();
      }
    }
    for (const auto& x : parts)
      if (auto why = pass(x.second.words))
        return why;
    return {};
  }

  error pass(const word_list& words) {
    const auto found = look_up_command(words);
    if (found.spec == nullptr && find_command(name_) != nullptr)
      return refusal(found.failure);
    if (found.spec == nullptr || !found.spec->is_data())
      return refusal("troupe does not have this command");
    auto x = data_command{};
    if (const auto why = parse_data_command(*found.spec, words, x); !why.empty())
      return refusal(why);
    const auto in = terms_.into->home ? terms_.into->home : common_slot(x);
    if (!in)
      return refusal(
        "its keys are in several slots of database 0; follow into another database, such as "
        "--into 1, or with --set standalone");
    return to_({*in, encode(x), (words.size() + 1) / 2});
  }

  request_arguments original_;
  word_list words_;
  std::string name_;
  std::string time_; // `words_` may point to it.
  const translation_terms& terms_;
  const command_sink& to_;
};

} // namespace

error translate(
  request_arguments words, const translation_terms& terms, const command_sink& to) {
  return translator{words, terms, to}.run();
}

std::string command_description(request_arguments words) {
  auto result = quoted_name(upper_case(words.front().substr(0, 100)));
  result = result.substr(1, result.size() - 2);
  return words.size() > 1 ? result + ' ' + quoted_name(words[1]) : result;
}

bool uses_two_databases(request_arguments words) {
  const auto name = lower_case(words.front());
  for (auto i = std::size_t{3}; name == "copy" && i < words.size(); ++i)
    if (lower_case(words[i]) == "db")
      return true;
  return name == "move" || name == "swapdb";
}

} // namespace troupe::apps::redis
