#include "router/zookeeper/port/server.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/zookeeper/protocol/path.hpp"
#include "router/zookeeper/tree/writes.hpp"

#include <algorithm>

namespace troupe::zookeeper {

namespace {

bool covers(const actors::rights_ptr& rights, actors::right x, std::string_view path) {
  return !rights || rights->cover(x, "zookeeper:" + std::string{path});
}

// Covers an election. After it, the client tries another node.
constexpr auto greeting_time = std::chrono::seconds{3};
constexpr auto stranger_bytes_max = std::size_t{16} << 10;
constexpr auto logged_path_bytes_max = std::size_t{200};

bool needs_leader(const request& x) {
  return !x.missing && (x.code == opcode::multi || x.code == opcode::sync || x.code == opcode::close_session || x.operations.front().writes());
}

} // namespace

bool may_read(const actors::rights_ptr& rights, std::string_view path) {
  return is_reserved(path) || covers(rights, actors::right::read, path);
}

bool may_execute(const actors::client_identity& who, const operation& x) {
  using enum opcode;
  if (x.code == ping || x.code == close_session)
    return true;
  using role = actors::key_role;
  if (who.role != role::app && who.role != role::op && who.role != role::node)
    return false;
  // Clients ask whether each ancestor exists before they create a path.
  if (
    (x.code == exists && !x.watches) || x.code == sync || x.code == set_watches
    || x.code == set_watches2)
    return true;
  if (!x.writes())
    return may_read(who.rights, x.path);
  // No role includes the right to provide, because a provider gets the calls of others.
  if (const auto service = provided_service(x.path);
      !service.empty() && !who.name.empty())
    return who.rights && who.rights->cover(actors::right::provide, service)
           && covers(who.rights, actors::right::write, x.path);
  return covers(who.rights, actors::right::write, x.path);
}

server::server(
  const zookeeper_config& config, follower& source, server_environment environment)
    : config_{config}, source_{source}, in_{std::move(environment)},
      watches_{config.watch_bytes_max} {
  source_.observe(*this);
}

// -- connections

std::int64_t server::open(client_outlet& outlet, std::string client, time_point now) {
  const auto id = ++last_id_;
  connections_.emplace(
    id, connection{id, &outlet, std::move(client), now + greeting_time});
  return id;
}

void server::receive(std::int64_t id, std::string_view bytes, time_point now) {
  auto* c = find(id);
  if (c == nullptr)
    return;
  if (now >= c->deadline) // After a pause of the process, input can come before the tick.
    return close(id);
  c->was_heard |= !bytes.empty();
  c->input += bytes;
  auto rest = std::string_view{c->input};
  auto last = step::done;
  while (last == step::done)
    last = take(*c, rest, now);
  if (last == step::end)
    return close(id);
  if (rest.size() < c->input.size())
    std::string{rest}.swap(c->input);
}

void server::close(std::int64_t id) {
  const auto entry = connections_.extract(id);
  if (entry.empty())
    return;
  const auto& c = entry.mapped();
  // The key comes after the greeting. Whoever has none leaves no session behind.
  if (c.has_new_session && is_stranger(c) && source_.tree() != nullptr)
    source_.ask(
      {proposal_kind::request, id, c.session, encode(request{0, opcode::close_session})},
      nullptr);
  by_session_.erase(c.session);
  watches_.forget(id);
  c.outlet->close();
}

void server::resume(time_point now) {
  while (!waiting_.empty() && source_.has_room()) {
    resumed_ = waiting_.front();
    waiting_.pop_front();
    if (auto* c = find(resumed_))
      c->is_queued = false;
    receive(resumed_, {}, now);
  }
  resumed_ = 0;
}

void server::tick(time_point now) {
  const auto version = in_.keys_version ? in_.keys_version() : 0;
  const auto keys_differ = std::exchange(keys_version_, version) != version;
  auto sessions = jute_writer{};
  auto heard = std::vector<std::int64_t>{};
  for (auto next = connections_.begin(); next != connections_.end();) {
    auto& c = next++->second;
    if (now >= c.deadline || (keys_differ && !c.key.empty() && !admit(c))) {
      close(c.id);
    } else if (
      c.session != 0 && !is_stranger(c)
      && (std::exchange(c.was_heard, false) || c.is_queued)) {
      sessions.int64(c.session);
      heard.push_back(c.id);
    }
  }
  std::erase_if(waiting_, [&](std::int64_t id) { return find(id) == nullptr; });
  if (heard.empty())
    return;
  source_.ask(
    {.bytes = sessions.take()},
    [this, now, ids = std::move(heard)](const proposal_result&, time_point) {
      for (const auto id : ids)
        if (auto* c = find(id))
          c->deadline = now + c->lease;
    });
}

void server::leave(time_point now) {
  for (auto next = connections_.begin(); next != connections_.end();) {
    auto& c = next++->second;
    c.is_ending = true;
    receive(c.id, {}, now);
  }
}

server_figures server::figures() const {
  return {
    source_.tree(), in_.leads(), connections_.size(), watches_.size(), request_count_};
}

server::connection* server::find(std::int64_t id) {
  return find_or_null(connections_, id);
}

bool server::is_stranger(const connection& c) const {
  return in_.check_key && c.who.role == actors::key_role::none;
}

bool server::gets_room(connection& c) {
  if (source_.has_room() && (waiting_.empty() || c.id == resumed_))
    return true;
  c.is_queued = true;
  waiting_.push_back(c.id);
  return false;
}

// -- requests

server::step server::take(connection& c, std::string_view& input, time_point now) {
  if (c.is_ending)
    return c.pending_count == 0 ? step::end : step::wait;
  if (
    c.is_queued || c.outlet->is_congested()
    || (c.pending_count > 0 && (c.read_waits || c.session == 0)))
    return step::wait;
  if (c.session == 0 && begins_with_word(input)) {
    c.outlet->send(answer_word(input.substr(0, 4), figures()));
    return step::end;
  }
  auto in = jute_reader{input};
  const auto size = static_cast<std::uint32_t>(in.int32());
  if (size > (c.session == 0 || is_stranger(c) ? stranger_bytes_max : request_bytes_max))
    return refuse(
      c, complaint::malformed, "a request is too large, or of another protocol");
  if (!in.is_good() || in.rest().size() < size) {
    c.outlet->want_input(input.size());
    return step::wait;
  }
  const auto message = in.rest().substr(0, size);
  const auto result = c.session == 0 ? greet(c, message, now) : execute(c, message);
  if (result == step::done) {
    input = in.rest().substr(size);
    c.was_heard = true;
    ++request_count_;
  }
  return result;
}

server::step server::greet(connection& c, std::string_view message, time_point now) {
  auto hello = parse_greeting(message);
  if (!hello)
    return refuse(c, complaint::malformed, "the first message does not parse");
  if (!gets_room(c))
    return step::wait;
  c.has_new_session = hello->session == 0;
  if (c.has_new_session)
    hello->password = in_.new_password();
  hello->timeout_ms = static_cast<std::int32_t>(
    std::clamp(
      std::chrono::milliseconds{hello->timeout_ms}, config_.session_timeout_min,
      config_.session_timeout_max)
      .count());
  ++c.pending_count;
  source_.ask(
    {proposal_kind::greet, c.id, 0, framed(c.client) + encode(*hello)},
    [this, id = c.id, now](const proposal_result& x, time_point then) {
      if (auto* reply_target = find(id))
        greeted(*reply_target, x, now);
      receive(id, {}, then);
    });
  return step::done;
}

void server::greeted(connection& c, const proposal_result& x, time_point asked_at) {
  --c.pending_count;
  if (x.code == status::session_expired)
    c.outlet->send(greeting_reply({.password = std::string(password_bytes, '\0')}));
  else if (x.code == status::quota_exceeded)
    in_.complain(complaint::full, "zookeeper.sessions_max", c.client);
  else if (x.code == status::bad_version)
    in_.complain(
      complaint::future_zxid, "it has seen a later zxid; restart it", c.client);
  const auto& sessions = source_.tree()->sessions();
  const auto found = sessions.find(jute_reader{x.body}.int64());
  if (found == sessions.end())
    return close(c.id);
  c.session = found->first;
  by_session_[c.session] = c.id;
  // The rest covers one tick, and clocks of different rates.
  c.lease = duration{std::chrono::milliseconds{found->second.timeout_ms}} * 5 / 6;
  c.deadline = asked_at + c.lease;
  c.outlet->send(
    greeting_reply({0, found->second.timeout_ms, c.session, found->second.password}));
}

server::step server::execute(connection& c, std::string_view message) {
  const auto x = parse_request(message);
  if (!x)
    return refuse(c, complaint::malformed, "a request does not parse");
  const auto& all = x->operations;
  const auto denied = std::ranges::find_if(all, [&](const operation& each) {
    return in_.check_key && !may_execute(c.who, each);
  });
  c.read_waits = denied != all.end() || !needs_leader(*x);
  if (!c.read_waits)
    return forward(c, *x, message);
  if (c.pending_count > 0)
    return step::wait;
  if (x->code == opcode::auth)
    return authenticate(c, *x);
  if (x->missing) {
    in_.complain(complaint::unimplemented, name_of_missing(*x->missing), c.client);
    reply(c, x->xid, {status::unimplemented});
  } else if (denied != all.end()) {
    if (is_stranger(c))
      in_.complain(complaint::no_key, "no key", c.client);
    else
      in_.complain(
        complaint::no_right,
        c.who.name + " at " + denied->path.substr(0, logged_path_bytes_max), c.client);
    auto result
      = failed_write(*x, static_cast<std::size_t>(denied - all.begin()), status::no_auth);
    reply(c, x->xid, {result.code, std::move(result.body)});
  } else if (x->code == opcode::set_watches || x->code == opcode::set_watches2) {
    return set_watches(c, *x);
  } else if (x->code == opcode::ping) {
    reply(c, x->xid, {});
  } else {
    const auto result = reader_.read(*source_.tree(), c.id, all.front());
    if (result.code == status::quota_exceeded)
      in_.complain(complaint::full, "zookeeper.watch_bytes_max", c.client);
    reply(c, x->xid, result);
  }
  return step::done;
}

server::step server::forward(connection& c, const request& x, std::string_view message) {
  if (!gets_room(c))
    return step::wait;
  ++c.pending_count;
  c.is_ending = x.code == opcode::close_session;
  source_.ask(
    {proposal_kind::request, c.id, c.session, std::string{message}},
    [this, id = c.id, xid = x.xid](const proposal_result& result, time_point now) {
      auto* reply_target = find(id);
      if (reply_target == nullptr)
        return;
      if (result.code == status::quota_exceeded)
        in_.complain(complaint::full, "zookeeper.tree_bytes_max", reply_target->client);
      --reply_target->pending_count;
      reply(*reply_target, xid, {result.code, result.body});
      receive(id, {}, now);
    });
  return step::done;
}

server::step server::authenticate(connection& c, const request& x) {
  const auto& proof = x.operations.front();
  auto is_good = proof.path == "digest" && size_of(proof.data) <= stranger_bytes_max;
  if (is_good && in_.check_key) {
    const auto text = proof.data.value_or("");
    c.key = text.substr(text.find(':') + 1);
    is_good = admit(c);
  }
  if (!is_good && in_.check_key)
    in_.complain(complaint::no_key, "a wrong key", c.client);
  reply(c, x.xid, {is_good ? status::ok : status::auth_failed});
  return is_good ? step::done : step::end;
}

bool server::admit(connection& c) const {
  auto who = in_.check_key(c.key, c.client);
  if (who)
    c.who = std::move(*who);
  return static_cast<bool>(who);
}

server::step server::set_watches(connection& c, const request& x) {
  for (const auto& [kind, path] : x.watches) {
    if (!may_read(c.who.rights, path))
      continue;
    if (const auto missed = missed_event(*source_.tree(), kind, path, x.seen_zxid))
      c.outlet->send(event_message(*missed, path));
    else if (!watches_.add(c.id, path, kind)) // Clients ignore an error in this reply.
      return refuse(c, complaint::full, "zookeeper.watch_bytes_max");
  }
  // More of these requests may follow. A later zxid would hide what their watches have missed,
  // if the connection broke before them.
  c.outlet->send(reply_head(x.xid, x.seen_zxid, status::ok, 0));
  return step::done;
}

server::step
server::refuse(const connection& c, complaint why, std::string_view what) const {
  in_.complain(why, what, c.client);
  return step::end;
}

void server::reply(const connection& c, std::int32_t xid, const read_result& x) {
  c.outlet->send(reply_head(
    xid, source_.tree()->zxid, x.code, x.body.size() + (x.names ? x.names->size() : 0)));
  if (x.names)
    c.outlet->share(x.names);
  c.outlet->send(x.body);
}

// -- the tree

void server::changed(const change& x) {
  if (x.kind == change_kind::close_session) {
    const auto* found = find_or_null(by_session_, x.session);
    if (found == nullptr)
      return;
    // One that has asked for the end still gets its reply.
    if (!connections_.at(*found).is_ending)
      close(*found);
  } else if (x.kind == change_kind::set_data) {
    fire(event_kind::data_changed, x.path);
  } else if (x.kind != change_kind::open_session) {
    reader_.forget(parent_of(x.path));
    fire(
      x.kind == change_kind::remove ? event_kind::deleted : event_kind::created, x.path);
    fire(event_kind::children_changed, parent_of(x.path));
  }
}

void server::fire(event_kind kind, std::string_view path) {
  const auto watchers = watches_.fire(kind, path);
  if (watchers.empty())
    return;
  const auto message = event_message(kind, path);
  // The ids ascend, so the next connection often saves a search.
  auto next = connections_.begin();
  for (const auto id : watchers) {
    if (next == connections_.end() || next->first != id)
      next = connections_.find(id);
    TROUPE_ASSERT(next != connections_.end()); // `close` removes its watches.
    const auto& c = next++->second;
    if (!c.who.rights || may_read(c.who.rights, path))
      c.outlet->send(message);
  }
  // Only persistent watches can multiply a transaction. They miss events whenever their connection
  // breaks, so their clients read anew. The sessions stay.
  constexpr auto events_max = std::size_t{250'000};
  if (const auto zxid = source_.tree()->zxid; std::exchange(fired_zxid_, zxid) != zxid)
    fired_count_ = 0;
  fired_count_ += watchers.size();
  if (fired_count_ > events_max)
    for (const auto id : watches_.fire(kind, path))
      close(id);
}

void server::lost() {
  reader_.forget_all();
  while (!connections_.empty())
    close(connections_.begin()->first);
}

} // namespace troupe::zookeeper
