#include "router/redis/databases/databases_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/parts/rpc.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_access.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/databases/key_walk.hpp"
#include "router/redis/databases/keyspace_tasks.hpp"
#include "router/redis/databases/recent_count.hpp"
#include "storage/replica/lost_writes.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

using namespace std::chrono_literals;

constexpr auto database_request_deadline = duration{5s}; // Long enough for an election.
constexpr auto keyspace_task_deadline = duration{5min};

// Each running task may hold some pages of keys, and a reply.
constexpr auto running_tasks_max = std::size_t{32};
constexpr auto waiting_tasks_max = std::size_t{10'000};

/// Each conflict means that another change has succeeded.
constexpr auto list_attempts_max = 16;
constexpr auto list_file_bytes_max = std::size_t{1} << 20;

struct gathered_replies {
  std::vector<std::string> replies;
  error why;
};

struct gathered_sizes {
  database_sizes sizes;
  error why;
};

bool is_one_request(const database_work& x) {
  const auto* command = std::get_if<keyspace_command>(&x);
  if (command == nullptr || !command->task.client.home)
    return false;
  const auto id = command->task.spec->id;
  return id == scan_id || id == flushdb_id
         || ((id == dbsize_id || id == randomkey_id)
             && covers_all_keys(command->task.client.who.rights, actors::right::read));
}

/// Its callbacks run in the actor, which owns it.
class databases_worker {
public:
  databases_worker(
    databases_actor::pointer self, databases_environment in, random_source random)
      : self_{self}, in_{std::move(in)}, random_{random} {}

  void on(database_work x) {
    if (auto* change = std::get_if<list_change>(&x))
      return change_list(std::move(*change), list_attempts_max);
    if (auto* count = std::get_if<size_count>(&x); count != nullptr && count->may_be_old)
      return recent_sizes(*count);
    if (is_one_request(x)) { // It must not wait for long tasks of other databases.
      ++running_count_;
      return begin(std::move(x), now() + keyspace_task_deadline);
    }
    if (waiting_.size() >= waiting_tasks_max)
      return refuse(
        x, fail(ec::busy, "too many commands on whole databases are under way"));
    waiting_.emplace_back(std::move(x), now() + keyspace_task_deadline);
    begin_waiting();
  }

  void on(const parts::document_text& x) {
    auto list = database_list::parse(x.text);
    x.done(list ? error{} : list.error());
    if (list && x.version != 0)
      use(*list, x.version);
  }

  void tick() {
    for (auto& [name, x] : counts_)
      x.tick(now());
  }

private:
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  // -- the list

  void use(const database_list& x, std::uint64_t version) {
    if (!in_.directory->replace(x, version) || in_.files == nullptr)
      return;
    const auto name = std::string{database_list::document};
    if (auto why = replace_file(*in_.files, name, as_bytes(x.text())))
      in_.context->log.error("the list of databases cannot be stored", "why", why);
  }

  [[nodiscard]] catalog_access catalog() const {
    return {self_, in_.client, database_request_deadline};
  }

  void change_list(list_change x, int attempts) {
    catalog().get(
      std::string{database_list::document},
      [this, x = std::move(x), attempts](const expected<storage::catalog_entry>& entry) {
        if (!entry)
          return x.done(entry.error());
        const auto before = database_list::parse(entry->value);
        if (!before)
          return x.done(before.error());
        use(*before, entry->version);
        auto after = *before;
        if (const auto why = x.apply(after); why || after.text() == before->text())
          return x.done(why);
        write_list(x, attempts, *before, after, entry->version);
      });
  }

  void write_list(
    const list_change& x, int attempts, const database_list& before,
    const database_list& after, std::uint64_t version) {
    catalog().write(
      database_list::document,
      put_at_version(std::string{database_list::document}, after.text(), version),
      [this, x, attempts, before, after](const catalog_written& written) {
        if (written.why == ec::wrong_state && attempts > 1)
          return change_list(x, attempts - 1);
        if (written.why)
          return x.done(written.why);
        // The reply to a repeated write lacks its version, so read the list again.
        change_list(
          {[](database_list&) { return error{}; },
           [this, before, after, done = x.done](const error&) {
             announce_terms(before, after, done);
           }},
          1);
      });
  }

  /// Lets the masters evict by new terms now, and not with the next write.
  void announce_terms(
    const database_list& before, const database_list& after,
    const std::function<void(const error&)>& done) {
    auto requests = std::vector<shard_request>{};
    for (const auto& set : before.sets())
      for (auto number = std::uint32_t{0}; number < databases_per_set; ++number)
        if (const auto x = after.find(set, number);
            x && x->home && x->terms != before.find(set, number)->terms)
          requests.push_back({*x->home, database_command(make_room_id, x->terms), true});
    ask_shards(std::move(requests), [done](const auto&) { done({}); });
  }

  // -- requests

  void ask_shard(shard_request x, const rows_answered& done) {
    if (x.writes)
      return ask_data(
        self_, in_.client,
        data_write_request{{}, x.in, std::move(x.what), {}, database_request_deadline},
        done);
    auto read = data_read_request{};
    read.in = x.in;
    read.what = std::move(x.what);
    read.time_left = database_request_deadline;
    ask_data(self_, in_.client, std::move(read), done);
  }

  void ask_shards(std::vector<shard_request> requests, shard_replies done) {
    const auto all = parts::gathering<gathered_replies>::make(
      requests.size() + 1, [done = std::move(done)](gathered_replies& x) {
        if (x.why)
          done(x.why);
        else
          done(std::move(x.replies));
      });
    all->state.replies.resize(requests.size());
    for (auto i = std::size_t{0}; i < requests.size(); ++i)
      ask_shard(std::move(requests[i]), [all, i](expected<data_reply> x) {
        auto why = x ? error_in_reply(x->reply) : x.error();
        if (!why)
          all->state.replies[i] = std::move(x->reply);
        else if (all->state.why != ec::deadline_exceeded) // No refusal hides a doubt.
          all->state.why = std::move(why);
        all->one_less();
      });
    all->one_less();
  }

  /// Keeps a replay of lost records from bringing back keys that the flush cannot see.
  void mark_flush(
    const std::vector<storage::slot_range>& slots,
    const std::function<void(const error&)>& done) {
    auto places = std::map<shard_id, slot>{};
    const auto map = in_.locator->read()->map;
    for (const auto& x : map->ranges())
      if (std::ranges::any_of(
            slots, [&](const auto& y) { return y.contains(x.slots.first); }))
        places.emplace(x.shard, x.slots.first);
    const auto all = parts::gathering<error>::make(places.size() + 1, done);
    const auto mark
      = storage::conditional_write{{}, {}, std::string{storage::flush_mark}, {}};
    for (const auto& [shard, in] : places)
      ask_data(
        self_, in_.client,
        data_write_request{{}, in, mark, {}, database_request_deadline},
        [all](const expected<data_reply>& x) {
          if (!x)
            all->state = x.error();
          all->one_less();
        });
    all->one_less();
  }

  [[nodiscard]] shard_client client_until(time_point deadline) {
    return [this, deadline](std::vector<shard_request> requests, shard_replies done) {
      if (now() < deadline)
        ask_shards(std::move(requests), std::move(done));
      else
        done(fail(
          ec::deadline_exceeded,
          "the command has not ended within " + to_text(keyspace_task_deadline)));
    };
  }

  /// @param own none: all slots
  [[nodiscard]] std::vector<storage::slot_range>
  slots_of(const std::optional<std::vector<shard_id>>& own) const {
    if (!own)
      return {{slot{0}, slot{storage::slot_count - 1}}};
    auto result = std::vector<storage::slot_range>{};
    const auto map = in_.locator->read()->map;
    for (const auto& x : map->ranges())
      if (has_element(*own, x.shard))
        result.push_back(x.slots);
    return result;
  }

  [[nodiscard]] std::vector<shard_id> mastered_shards() const {
    auto result = std::vector<shard_id>{};
    const auto snapshot = in_.locator->read();
    for (const auto& [shard, route] : snapshot->map->shards())
      if (route.master == snapshot->self)
        result.push_back(shard);
    return result;
  }

  // -- tasks

  void begin_waiting() {
    if (std::exchange(is_beginning_, true)) // A task has ended at once.
      return;
    while (running_count_ < running_tasks_max && !waiting_.empty()) {
      auto next = std::move(waiting_.front());
      waiting_.pop_front();
      ++running_count_;
      begin(std::move(next.first), next.second);
    }
    is_beginning_ = false;
  }

  void task_ended() {
    --running_count_;
    begin_waiting();
  }

  void begin(database_work work, time_point deadline) {
    if (const auto* count = std::get_if<size_count>(&work))
      return count_sizes(
        *count, false, deadline, [this, done = count->done](expected<database_sizes> x) {
          done(std::move(x));
          task_ended();
        });
    auto& x = std::get<keyspace_command>(work);
    auto slots = slots_of(
      x.task.client.own_shards_only ? std::optional{x.task.own_shards} : std::nullopt);
    auto mark = [this, slots](const auto& marked) { mark_flush(slots, marked); };
    run_keyspace_task(
      std::move(x.task),
      {client_until(deadline), in_.directory->list(), std::move(slots), &cursors_,
       in_.reply_bytes_max, random_(), std::move(mark)},
      [this, done = std::move(x.done)](std::string reply) {
        done(std::move(reply));
        task_ended();
      });
  }

  // -- sizes

  /// @param spread counts only the spread database, or only the others
  void
  count_sizes(const size_count& what, bool spread, time_point deadline, sizes_done done) {
    const auto list = in_.directory->list();
    if (!list->find(what.set, 0))
      return done(fail(ec::not_found, "there is no set of databases '" + what.set + "'"));
    const auto slots
      = slots_of(what.own_shards_only ? std::optional{mastered_shards()} : std::nullopt);
    const auto all = parts::gathering<gathered_sizes>::make(
      1, [done = std::move(done)](gathered_sizes& x) {
        if (x.why)
          done(x.why);
        else
          done(std::move(x.sizes));
      });
    for (auto number = std::uint32_t{0}; number < databases_per_set; ++number) {
      const auto place = *list->find(what.set, number);
      const auto has_home = [&](const storage::slot_range& x) {
        return x.first <= *place.home && *place.home <= x.last;
      };
      if (
        spread == place.home.has_value()
        || (place.home && std::ranges::none_of(slots, has_home)))
        continue;
      ++all->missing;
      count_keys(
        {client_until(deadline), place, slots}, {},
        [all, number](const expected<database_size>& x) {
          if (!x)
            all->state.why = x.error();
          else
            all->state.sizes[number] = *x;
          all->one_less();
        });
    }
    all->one_less();
  }

  /// The spread database is counted apart, so that it does not hold up the counts of the others.
  void recent_sizes(const size_count& what) {
    if (!in_.directory->find(what.set, 0))
      return what.done(database_sizes{});
    const auto all = parts::gathering<database_sizes>::make(
      2, [done = what.done](database_sizes& x) { done(std::move(x)); });
    for (const auto spread : {true, false}) {
      auto* count = &counts_[{what.set, what.own_shards_only, spread}];
      const auto add = [all](const database_sizes& x) {
        all->state.insert(x.begin(), x.end());
        all->one_less();
      };
      if (!count->ask(now(), add))
        continue;
      in_.context->clock->after(self_, recent_count::timeout, caf::tick_atom_v);
      count_sizes(
        what, spread, now() + keyspace_task_deadline,
        [this, count](const expected<database_sizes>& x) { count->counted(now(), x); });
    }
  }

  databases_actor::pointer self_;
  databases_environment in_;
  random_source random_;
  spread_cursors cursors_;
  std::map<std::tuple<std::string, bool, bool>, recent_count> counts_;
  std::deque<std::pair<database_work, time_point>> waiting_; // With their deadlines.
  std::size_t running_count_ = 0;
  bool is_beginning_ = false;
};

} // namespace

error load_database_list(disk& files, database_directory& to) {
  const auto text
    = read_file(files, std::string{database_list::document}, list_file_bytes_max);
  if (!text)
    return text.error() == ec::not_found ? error{} : text.error();
  auto list = database_list::parse(as_text(*text));
  if (!list)
    return std::move(list.error());
  to.replace(std::move(*list), 0); // Each entry of the catalog is newer.
  return {};
}

databases_actor::behavior_type make_databases(
  databases_actor::pointer self, databases_environment in, random_source random) {
  actors::install_defaults(self, in.context);
  const auto worker = std::make_shared<databases_worker>(self, std::move(in), random);
  return {
    [worker](passed_work& x) { worker->on(std::move(x.what)); },
    [worker, self](list_edit& x) -> caf::result<caf::ok_atom> {
      auto promise = self->make_response_promise<caf::ok_atom>();
      worker->on(list_change{std::move(x.apply), [promise](const error& why) mutable {
                               if (why)
                                 promise.deliver(why);
                               else
                                 promise.deliver(caf::ok_atom_v);
                             }});
      return promise;
    },
    [worker](const parts::document_text& x) { worker->on(x); },
    [worker](caf::tick_atom) { worker->tick(); }};
}

} // namespace troupe::router::redis
