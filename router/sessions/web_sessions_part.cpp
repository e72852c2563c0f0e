#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/view.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/sessions/parts.hpp"
#include "router/sessions/web_session.hpp"
#include "router/sessions/web_session_actor.hpp"
#include "router/sessions/web_sessions.pb.h"
#include "storage/model/key_slot.hpp"
#include "storage/model/store.hpp"
#include "storage/shards/parts.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct sessions_found {
  std::size_t count = 0;
  std::vector<web_session> sessions; ///< At most `session_filter::kept_max`.
};

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::session_filter)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sessions_found)

namespace troupe::router {

namespace {

/// The stores of this node's replicas, for searches that read all their rows.
///
/// It keeps what the shards open, and prolongs no store's life. Thread-safe.
class session_stores {
public:
  /// Returns an opener that does the same as `open`, and remembers the stores.
  /// @pre this object outlives the result.
  [[nodiscard]] storage::store_opener watch(storage::store_opener open);

  /// Returns null if this node has no replica of the shard.
  [[nodiscard]] std::shared_ptr<const storage::store> find(shard_id shard) const;

private:
  mutable std::mutex mutex_;
  // The name of a replica's directory has the shard (storage/log/replica_files.hpp). While a
  // store is replaced, a replica has two.
  using place = std::pair<std::string, storage::store_number>;
  std::map<place, std::weak_ptr<const storage::store>> stores_;
};

storage::store_opener session_stores::watch(storage::store_opener open) {
  return [this, open = std::move(open)](
           const std::string& directory, storage::store_number number) {
    auto result = open(directory, number);
    if (result) {
      const auto lock = std::lock_guard{mutex_};
      std::erase_if(stores_, [](const auto& x) { return x.second.expired(); });
      stores_.insert_or_assign(std::pair{directory, number}, *result);
    }
    return result;
  };
}

std::shared_ptr<const storage::store> session_stores::find(shard_id shard) const {
  const auto name = "/shard-" + to_string(shard) + "-";
  const auto lock = std::lock_guard{mutex_};
  for (const auto& [where, rows] : stores_)
    if (has_substring(where.first, name))
      if (auto result = rows.lock())
        return result;
  return nullptr;
}

/// Searches the shards of which this node is the master for sessions of web servers.
///
/// Reading blocks on the disk, so production spawns the actor detached. If a row cannot be
/// read, the actor ends with the error, and with it the node.
using session_search_actor = caf::typed_actor<
  // From the node's rpcs. Rows that were written in the last moments may be missing.
  caf::replies_to<session_filter>::with<sessions_found>>;

struct session_search_state {
  static inline constexpr const char* name = "session-search";
};

session_search_actor::behavior_type make_session_search(
  session_search_actor::stateful_pointer<session_search_state> self,
  const actors::actor_context* context, const snapshot_cell* locator,
  const session_stores* stores, const web_sessions_config& config) {
  actors::install_defaults(self, context);
  return {
    [=](const session_filter& wanted) {
      const auto search = session_search{config, wanted};
      const auto wall_ms = storage::to_wall_ms(context->clock->wall_time());
      const auto now = locator->read();
      auto result = sessions_found{};
      for (const auto& [shard, route] : now->map->shards()) {
        const auto rows = route.master == now->self ? stores->find(shard) : nullptr;
        if (!rows)
          continue;
        for (const auto& range : now->map->slots_of(shard))
          for (auto in = range.first; in <= range.last; in = in.next()) {
            const auto before = result.sessions.size();
            search.visit(*rows, in, wall_ms, result.sessions);
            result.count += result.sessions.size() - before;
            if (result.sessions.size() > wanted.kept_max)
              result.sessions.resize(wanted.kept_max);
          }
      }
      return result;
    },
  };
}

using namespace std::chrono_literals;
using parts::tone;

constexpr auto listed_max = std::size_t{1'000};

// A search may take long, but a node that has died must not delay the answer for ever.
constexpr auto search_deadline = duration{20s};

/// Leaves time to report which nodes are silent.
duration answer_deadline(const parts::rpc_context& in) {
  return std::min(search_deadline, in.deadline * 3 / 4);
}

// Long enough for an election.
constexpr auto write_deadline = duration{5s};

// More would delay other writes of the same shards.
constexpr auto deletions_at_once = std::size_t{64};

void prepare_sessions(parts::environment& in) {
  auto* stores = in.make<session_stores>();
  in.locator->put(stores);
  auto tools = in.get<storage::shards_tools>();
  tools.open_store = stores->watch(std::move(tools.open_store));
  in.locator->put(std::move(tools));
}

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto start_search = [&in] {
    return in.spawn_blocking(
      make_session_search, &in.context, in.get<const snapshot_cell*>(),
      static_cast<const session_stores*>(in.get<session_stores*>()),
      in.config_of<web_sessions_config>());
  };
  const auto start_http = [&in] {
    return in.engine->spawn(make_web_sessions, &in.context, in.get<data_client_actor>());
  };
  return {in.child("session-search", start_search), in.child("web-sessions", start_http)};
}

// -- rpcs

/// Searches the shards of this node.
template <class Query>
void search(
  const parts::rpc_context& in, const v1::SessionFilter& wanted, std::size_t kept_max,
  const parts::answer<Query>& to,
  const std::function<void(const sessions_found&, std::uint64_t wall_ms)>& done) {
  const auto actor = in.get<session_search_actor>();
  if (!actor)
    return to.fail(parts::not_joined());
  const auto wall_ms = storage::to_wall_ms(in.node->context.clock->wall_time());
  auto filter = session_filter{wanted.user(), std::nullopt, wanted.key(), kept_max};
  if (wanted.has_age_ms())
    filter.before_ms = wall_ms - std::min(wall_ms, wanted.age_ms());
  in.self->request(actor, search_deadline, std::move(filter))
    .then([=](const sessions_found& x) { done(x, wall_ms); }, to.failed());
}

constexpr auto more = std::string_view{"..."};

/// The beginning of a key: enough to tell sessions apart, and too little to guess the rest.
std::string shown_part(const std::string& key) {
  constexpr auto shown = std::size_t{8};
  return key.substr(0, key.rfind(':') + 1 + shown);
}

std::string shown_key(const web_session& x) {
  auto result = shown_part(x.key);
  if (result.size() < x.key.size())
    result += more;
  return result;
}

void fill(const web_session& x, std::uint64_t wall_ms, v1::SessionRow& out) {
  out.set_key(shown_key(x));
  out.set_form(std::string{to_string(x.form)});
  out.set_user(x.user);
  const auto seconds = [](std::uint64_t from, std::uint64_t to) {
    return static_cast<double>(std::max(from, to) - from) / 1'000;
  };
  if (x.created_ms)
    out.set_age_seconds(seconds(*x.created_ms, wall_ms));
  if (x.expires_ms != 0)
    out.set_left_seconds(seconds(wall_ms, x.expires_ms));
}

void list_own(
  const parts::rpc_context& in, const v1::OwnSessionsQuery& x,
  const parts::answer<v1::OwnSessionsQuery>& to) {
  // With longer ones, a viewer could find out whole keys, one character after the other.
  auto wanted = x.wanted();
  wanted.set_key(shown_part(wanted.key()));
  const auto show = [to](const sessions_found& found, std::uint64_t wall_ms) {
    auto reply = v1::OwnSessionsQuery::Reply{};
    reply.set_count(found.count);
    for (const auto& each : found.sessions)
      fill(each, wall_ms, *reply.add_sessions());
    to(std::move(reply));
  };
  search(in, wanted, listed_max, to, show);
}

void list(
  const parts::rpc_context& in, const v1::SessionsQuery& x,
  const parts::answer<v1::SessionsQuery>& to) {
  auto query = v1::OwnSessionsQuery{};
  *query.mutable_wanted() = x.wanted();
  const auto all = std::make_shared<v1::SessionsQuery::Reply>();
  cluster::ask_all<v1::OwnSessionsQuery>(
    in, query, answer_deadline(in),
    [all](const std::string& node, expected<v1::OwnSessionsQuery::Reply> y) {
      if (!y)
        return all->add_silent_nodes(node);
      all->set_count(all->count() + y->count());
      all->mutable_sessions()->MergeFrom(y->sessions());
    },
    [all, to](const error& why) {
      if (why)
        to.fail(why);
      else
        to(std::move(*all));
    });
}

struct deletions {
  std::vector<web_session> left;
  error why; ///< Why one of them has failed.
};

/// Deletes the sessions that are left, one after the other.
void delete_sessions(
  const parts::rpc_context& in, const std::shared_ptr<parts::gathering<deletions>>& all) {
  auto& left = all->state.left;
  if (left.empty())
    return all->one_less();
  const auto key = std::move(left.back().key);
  left.pop_back();
  const auto words = std::vector<std::string_view>{"del", key};
  auto request = data_write_request{};
  request.in = storage::key_slot(key);
  request.what = redis::encode_request(words);
  request.time_left = write_deadline;
  in.self->request(in.get<data_client_actor>(), 2 * write_deadline, std::move(request))
    .then(
      [in, all](const data_reply&) { delete_sessions(in, all); },
      [all](const error& why) {
        all->state.why = why;
        all->state.left.clear(); // They would probably fail, too.
        all->one_less();
      });
}

void end_own(
  const parts::rpc_context& in, const v1::EndOwnSessions& x,
  const parts::answer<v1::EndOwnSessions>& to) {
  const auto end = [in, to](const sessions_found& found, std::uint64_t) {
    const auto count = found.count;
    const auto all = parts::gathering<deletions>::make(
      deletions_at_once, [to, count](const deletions& done) {
        if (done.why)
          return to.fail(done.why);
        auto reply = v1::EndOwnSessions::Reply{};
        reply.set_count(count);
        to(std::move(reply));
      });
    all->state.left = found.sessions;
    for (std::size_t i = 0; i < deletions_at_once; ++i)
      delete_sessions(in, all);
  };
  search(in, x.wanted(), SIZE_MAX, to, end);
}

/// "of ann, older than 8 h"
std::string text_of(const v1::SessionFilter& x) {
  auto all = std::vector<std::string>{};
  if (!x.user().empty())
    all.push_back("of " + x.user());
  if (x.has_age_ms())
    all.push_back(
      "older than " + parts::readable_seconds(static_cast<double>(x.age_ms()) / 1'000));
  if (!x.key().empty())
    all.push_back("whose keys begin with " + shown_part(x.key()));
  return join(all, ", ");
}

void end_all(
  const parts::rpc_context& in, const v1::EndSessions& x,
  const parts::answer<v1::EndSessions>& to) {
  auto query = v1::EndOwnSessions{};
  *query.mutable_wanted() = x.wanted();
  const auto all = std::make_shared<v1::EndSessions::Reply>();
  cluster::ask_all<v1::EndOwnSessions>(
    in, query, answer_deadline(in),
    [all](const std::string& node, const expected<v1::EndOwnSessions::Reply>& y) {
      if (y)
        all->set_count(all->count() + y->count());
      else
        all->add_silent_nodes(node);
    },
    [all, to, in, x](const error& why) {
      if (why)
        return to.fail(why);
      if (all->count() > 0)
        parts::note(
          in, {"sessions",
               "ended " + std::to_string(all->count())
                 + (all->count() == 1 ? " session " : " sessions ") + text_of(x.wanted()),
               parts::author_of(in, x.author())});
      to(std::move(*all));
    });
}

// -- commands

constexpr auto older_flag = std::string_view{"--older"};
constexpr auto key_flag = std::string_view{"--key"};

/// Adds the conditions that were typed to a request.
template <class Query>
expected<Query> ask_with_filter(const parts::invocation& typed) {
  auto result = Query{};
  auto& wanted = *result.mutable_wanted();
  wanted.set_user(typed.first_argument());
  auto key = typed.value_of(key_flag);
  if (key.ends_with(more)) // As copied from the list.
    key.resize(key.size() - more.size());
  wanted.set_key(key);
  if (typed.has_flag(older_flag)) {
    auto age = std::chrono::milliseconds{};
    if (auto why = read_value(typed.value_of(older_flag), age))
      return why;
    wanted.set_age_ms(static_cast<std::uint64_t>(age.count()));
  }
  return result;
}

expected<v1::EndSessions> ask_end(const parts::invocation& typed) {
  auto result = ask_with_filter<v1::EndSessions>(typed);
  if (!result)
    return result;
  result->set_author(typed.user);
  const auto& wanted = result->wanted();
  if (wanted.user().empty() && wanted.key().empty() && !wanted.has_age_ms())
    return fail(
      ec::invalid_argument,
      "say whose sessions: 'end-sessions ann', or 'end-sessions --older 8h' for old ones");
  return result;
}

void add_silent(
  const google::protobuf::RepeatedPtrField<std::string>& nodes, parts::text_table& out) {
  for (const auto& node : nodes)
    out.notes.push_back({node + " does not answer", tone::warning});
}

parts::shown view_sessions(const v1::SessionsQuery::Reply& x, const parts::invocation&) {
  const auto rows = parts::sorted_rows(
    x.sessions(), [](const auto&) { return true; },
    [](const auto& row) {
      return parts::natural_key{{row.user(), row.key()}};
    });
  auto text = parts::empty_table("no sessions");
  for (const auto& row : rows)
    text.add(
      {{"USER", row.user()},
       {"KEY", row.key()},
       {"FORM", row.form()},
       {">AGE", row.has_age_seconds() ? parts::readable_seconds(row.age_seconds()) : "?"},
       {">EXPIRES IN",
        row.has_left_seconds() ? parts::readable_seconds(row.left_seconds()) : "never"}});
  if (x.count() > rows.size())
    text.notes.push_back(
      {"and " + std::to_string(x.count() - rows.size()) + " more", tone::faint});
  add_silent(x.silent_nodes(), text);
  auto sorted = x;
  *sorted.mutable_sessions() = {rows.begin(), rows.end()};
  return {parts::to_json(sorted), std::move(text)};
}

parts::shown view_end(const v1::EndSessions::Reply& x, const parts::invocation&) {
  auto text = parts::one_line("ended " + std::to_string(x.count()));
  add_silent(x.silent_nodes(), text);
  return {parts::to_json(x), std::move(text)};
}

std::vector<parts::command> commands() {
  const auto flags
    = std::vector<parts::flag>{{older_flag, "TIME"}, {key_flag, "BEGINNING"}};
  return {
    {.name = "sessions",
     .parameters = {{"USER"}},
     .flags = flags,
     .about = "list the sessions of web servers, or those of a user",
     .details
     = "The setting 'sessions.keys' says which keys are sessions, and "
       "'sessions.user_attributes' where they have the user's name. Keys are cut "
       "off, because a whole one is enough to take the session over.\n"
       "--older finds those that were created longer ago. PHP and Node do not "
       "store when that was.",
     .run = parts::showing(ask_with_filter<v1::SessionsQuery>, view_sessions)},
    {.name = "end-sessions",
     .parameters = {{"USER"}},
     .flags = flags,
     .about = "end the sessions of a user, or old ones",
     .details
     = "The conditions are those of 'sessions'. Whoever was logged in there must "
       "log in again. Sessions in cookies are not stored, and cannot be ended.",
     .effect = parts::command_effect::cluster,
     .run = parts::showing(ask_end, view_end)},
  };
}

} // namespace

parts::part web_sessions_part() {
  return {
    .name = "web-sessions",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<web_sessions_config>()},
    .prepare = prepare_sessions,
    .children = children,
    .rpcs
    = {parts::read_only(list), parts::read_only(list_own), parts::answering(end_all), parts::answering(end_own)},
    .commands = commands(),
  };
}

} // namespace troupe::router
