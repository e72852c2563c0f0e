#include "router/redis/databases/keyspace_tasks.hpp"

#include "actors/base/config.hpp"
#include "actors/base/random.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/databases/key_walk.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

namespace {

using task_replies = expected<std::vector<std::string>>;

/// SCAN returns what it has after so many rounds, in which it has met only expired keys.
constexpr auto scan_rounds_max = 16;
constexpr auto scanned_parts_max = std::size_t{32};

constexpr auto random_candidate_count = std::size_t{16};

// FLUSHDB in the spread database.
constexpr auto deleted_keys_max = std::size_t{128}; // In one write.
constexpr auto deleting_writes_max = std::size_t{256};

/// It lives as long as one of its callbacks.
class keyspace_task : public std::enable_shared_from_this<keyspace_task> {
public:
  keyspace_task(
    port_task task, task_environment in, const database_place& place, task_done done)
      : task_{std::move(task)}, in_{std::move(in)}, keys_{in_.ask, place, in_.slots},
        done_{std::move(done)}, words_{task_.words.begin(), task_.words.end()} {}

  void run() {
    const auto id = task_.spec->id;
    if (task_.spec->is_data()) {
      auto parsed = data_command{};
      if (const auto wrong = parse_data_command(*task_.spec, words_, parsed);
          !wrong.empty())
        return done_(error_reply(wrong));
    }
    if (id == scan_id)
      scan();
    else if (id == keys_id)
      list_keys(task_.words[1], std::numeric_limits<std::size_t>::max());
    else if (id == dbsize_id)
      count();
    else if (id == randomkey_id)
      random_key();
    else if (id == flushdb_id || id == flushall_id)
      flush(id == flushall_id);
    else
      serve_one_slot(id == command_id::cluster_getkeysinslot);
  }

private:
  [[nodiscard]] const actors::rights_ptr& rights() const {
    return task_.client.who.rights;
  }
  [[nodiscard]] bool may_read(std::string_view key) const {
    return actors::permits(rights(), actors::right::read, key);
  }
  [[nodiscard]] bool may_read_all() const {
    return covers_all_keys(rights(), actors::right::read);
  }
  void give_up(const error& why) const { done_(error_reply(redis_error_of(why))); }

  /// Goes on with `next` unless a request fails.
  void ask(
    std::vector<shard_request> requests,
    std::function<void(std::vector<std::string>&)> next) {
    in_.ask(
      std::move(requests),
      [self = shared_from_this(), next = std::move(next)](task_replies x) {
        if (x)
          next(*x);
        else
          self->give_up(x.error());
      });
  }

  /// `at_end` runs unless a request fails, or `visit` ends the walk.
  void walk(std::string pattern, batch_visitor visit, std::function<void()> at_end) {
    walk_keys(
      keys_, std::move(pattern), std::move(visit),
      [self = shared_from_this(), at_end = std::move(at_end)](const error& why) {
        if (why)
          self->give_up(why);
        else
          at_end();
      });
  }

  /// Fills `found_` with up to `count` keys of `spread_`, in their order.
  void collect(std::size_t count, std::function<void()> next, int round = 0) {
    spread_->move_in_order(found_, count);
    if (found_.size() == count || !spread_->next() || round == scan_rounds_max)
      return next();
    // The first part is enough in a large database. One key more says where to continue.
    auto requests
      = spread_->requests(round == 0 ? 1 : scanned_parts_max, count - found_.size() + 1);
    ask(std::move(requests), [this, count, next = std::move(next), round](auto& replies) {
      if (auto why = spread_->take(replies))
        return give_up(why);
      collect(count, next, round + 1);
    });
  }

  // -- SCAN

  void scan() {
    const auto arguments = request_arguments{words_}.subspan(1);
    if (const auto wrong = read_scan_request(arguments, scan_); !wrong.empty())
      return done_(error_reply(wrong));
    if (const auto home = keys_.place.home)
      return ask(
        {{*home, database_command(scan_id, keys_.place.terms, arguments)}},
        [this](auto& replies) { pass_on_scan(replies.front()); });
    if (!slot_of_cursor(scan_.cursor))
      return done_(scan_reply(0, {}));
    if (const auto from = in_.cursors->find(scan_.cursor))
      scan_from(*from);
    else
      find_cursor();
  }

  void pass_on_scan(const std::string& reply) {
    auto part = read_scan_reply(reply);
    if (!part)
      return give_up(part.error());
    std::erase_if(part->keys, [this](const std::string& x) { return !may_read(x); });
    done_(scan_reply(part->cursor, part->keys));
  }

  void find_cursor() {
    const auto in = *slot_of_cursor(scan_.cursor);
    keys_.slots = {{in, in}};
    walk(
      scan_.pattern,
      [this](const std::vector<spread_key>& keys, const std::function<void()>& go_on) {
        for (const auto& x : keys)
          if (spread_cursor_of(x.at) == scan_.cursor)
            return scan_from(x.at);
        go_on();
      },
      [this, in] { scan_from({in}); });
  }

  void scan_from(const storage::scan_place& from) {
    spread_.emplace(in_.slots, literal_prefix_of(scan_.pattern));
    spread_->skip_to(from);
    collect(scan_.count, [this] {
      auto matches = key_matcher{scan_.pattern};
      auto names = std::vector<std::string>{};
      for (auto& x : found_)
        if (
          (!scan_.type || to_string(value_type_of(x.type)) == *scan_.type)
          && matches(x.at.key) && may_read(x.at.key))
          names.push_back(std::move(x.at.key));
      if (matches.has_given_up())
        return done_(error_reply(key_matcher::too_slow));
      const auto next = spread_->next();
      done_(scan_reply(next ? in_.cursors->remember(*next) : 0, names));
    });
  }

  // -- KEYS, DBSIZE, RANDOMKEY

  void list_keys(const std::string& pattern, std::size_t count_max) {
    const auto add = [this, pattern, count_max](
                       std::vector<spread_key> keys, const std::function<void()>& go_on) {
      auto matches = key_matcher{pattern};
      for (auto& x : keys)
        if (names_.size() < count_max && matches(x.at.key) && may_read(x.at.key)) {
          name_bytes_ += x.at.key.size() + std::string_view{"$10\r\n\r\n"}.size();
          names_.push_back(std::move(x.at.key));
        }
      if (matches.has_given_up())
        done_(error_reply(key_matcher::too_slow));
      else if (name_bytes_ > in_.reply_bytes_max)
        done_(error_reply(
          "ERR the reply exceeds " + to_text(byte_size{in_.reply_bytes_max})
          + " (resp.request_max); use SCAN"));
      else if (names_.size() == count_max)
        done_(keys_reply(names_));
      else
        go_on();
    };
    walk(pattern, add, [this] { done_(keys_reply(names_)); });
  }

  void count() {
    count_keys(
      keys_, rights(), [self = shared_from_this()](const expected<database_size>& x) {
        if (x)
          self->done_(integer_reply(static_cast<std::int64_t>(x->keys)));
        else
          self->give_up(x.error());
      });
  }

  /// Returns false, and does not answer, if the client may read none of the keys.
  bool answer_with_one_of(std::vector<spread_key> keys) {
    std::erase_if(keys, [this](const spread_key& x) {
      return is_staging_key(x.at.key) || !may_read(x.at.key);
    });
    if (!keys.empty())
      done_(bulk_reply(keys[random_.below(keys.size())].at.key));
    return !keys.empty();
  }

  void any_key() {
    walk(
      "*",
      [this](std::vector<spread_key> keys, const std::function<void()>& go_on) {
        if (!answer_with_one_of(std::move(keys)))
          go_on();
      },
      [this] { done_(null_reply(task_.client.origin.protocol)); });
  }

  void random_key() {
    if (keys_.place.home && may_read_all()) {
      auto command
        = data_command{task_.spec, 0, static_cast<std::int64_t>(random_() >> 1), {}};
      command.origin = {task_.client.origin.protocol, keys_.place.terms};
      return ask({{*keys_.place.home, encode(command)}}, [this](auto& replies) {
        done_(std::move(replies.front()));
      });
    }
    if (keys_.place.home || in_.slots.empty())
      return any_key();
    // All slots, beginning with a random one.
    auto slots = in_.slots;
    const auto first = static_cast<std::ptrdiff_t>(random_.below(slots.size()));
    std::rotate(slots.begin(), slots.begin() + first, slots.end());
    const auto range = slots.front();
    const auto start = random_.between(range.first.value(), range.last.value());
    slots.front().first = slot{static_cast<std::uint16_t>(start)};
    if (start > range.first.value())
      slots.push_back({range.first, slot{static_cast<std::uint16_t>(start - 1)}});
    spread_.emplace(slots, "");
    collect(random_candidate_count, [this] {
      if (answer_with_one_of(std::move(found_)))
        return;
      if (spread_->next())
        any_key();
      else
        done_(null_reply(task_.client.origin.protocol));
    });
  }

  // -- CLUSTER COUNTKEYSINSLOT and GETKEYSINSLOT

  [[nodiscard]] bool covers(slot in) const {
    return std::ranges::any_of(in_.slots, [in](const storage::slot_range& x) {
      return x.first <= in && in <= x.last;
    });
  }

  void serve_one_slot(bool lists) {
    const auto number = parse_integer(words_[2]);
    const auto count_max
      = lists ? parse_integer(words_[3]) : std::optional<std::int64_t>{0};
    if (!number || !count_max)
      return done_(error_reply(not_an_integer));
    if (*number < 0 || *number >= storage::slot_count || *count_max < 0)
      return done_(
        error_reply(lists ? "ERR Invalid slot or number of keys" : "ERR Invalid slot"));
    if (!task_.client.database_set.empty())
      return done_(error_reply("ERR This instance has cluster support disabled"));
    const auto in = slot{static_cast<std::uint16_t>(*number)};
    keys_.place = {};
    keys_.slots.assign(covers(in) ? 1 : 0, {in, in});
    if (lists)
      list_keys("*", static_cast<std::size_t>(*count_max));
    else
      count();
  }

  // -- FLUSHDB and FLUSHALL

  void flush(bool all) {
    if (!covers_all_keys(rights(), actors::right::write))
      return done_(no_right_to_all_keys());
    auto places = std::vector{keys_.place};
    if (all) {
      places.clear();
      for (auto number = std::uint32_t{0}; number < databases_per_set; ++number)
        places.push_back(*in_.databases->find(task_.client.database_set, number));
    }
    auto has_spread = false;
    for (const auto& x : places) {
      if (all && x.is_followed)
        return done_(error_reply(followed_error));
      has_spread = has_spread || !x.home;
      if (x.home && (!all || covers(*x.home)))
        writes_.push_back({*x.home, database_command(flushdb_id, x.terms), true});
    }
    send_writes([this, has_spread] {
      if (has_spread)
        flush_spread();
      else
        done_(simple_reply("OK"));
    });
  }

  void flush_spread() {
    if (!in_.mark_flush)
      return delete_spread_keys();
    in_.mark_flush([self = shared_from_this()](const error& why) {
      why ? self->give_up(why) : self->delete_spread_keys();
    });
  }

  void delete_spread_keys() {
    keys_.place = {};
    walk(
      "*",
      [this](const std::vector<spread_key>& keys, std::function<void()> go_on) {
        auto names = std::vector<std::string_view>{};
        for (auto i = std::size_t{0}; i < keys.size(); ++i) {
          const auto in = keys[i].at.in;
          names.emplace_back(keys[i].at.key);
          if (
            names.size() == deleted_keys_max || i + 1 == keys.size()
            || keys[i + 1].at.in != in) {
            writes_.push_back({in, database_command(delete_keys_id, {}, names), true});
            names.clear();
          }
        }
        send_writes(std::move(go_on));
      },
      [this] { done_(simple_reply("OK")); });
  }

  void send_writes(std::function<void()> next) {
    if (writes_.empty())
      return next();
    auto some = std::vector<shard_request>{};
    for (; !writes_.empty() && some.size() < deleting_writes_max; writes_.pop_back())
      some.push_back(std::move(writes_.back()));
    ask(std::move(some), [this, next = std::move(next)](auto&) { send_writes(next); });
  }

  port_task task_;
  task_environment in_;
  keyspace keys_;
  task_done done_;
  std::vector<std::string_view> words_;
  random_source random_{in_.seed};

  scan_request scan_;
  std::optional<spread_scan> spread_;
  std::vector<spread_key> found_;
  std::vector<std::string> names_;
  std::size_t name_bytes_ = 0;
  std::vector<shard_request> writes_; // Not sent yet.
};

} // namespace

void run_keyspace_task(port_task task, task_environment in, task_done done) {
  const auto place
    = in.databases->find(task.client.database_set, task.client.database_number);
  if (!place)
    return done(error_reply("ERR DB index is out of range"));
  std::make_shared<keyspace_task>(std::move(task), std::move(in), *place, std::move(done))
    ->run();
}

} // namespace troupe::router::redis
