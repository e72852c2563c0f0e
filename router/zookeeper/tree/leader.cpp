#include "router/zookeeper/tree/leader.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/zookeeper/tree/writes.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>

namespace troupe::zookeeper {

namespace {

using namespace std::chrono_literals;

constexpr auto round_bytes_max = std::size_t{512}
                                 << 10; // The last proposal may exceed it.
constexpr auto backlog_bytes_max = std::size_t{32}
                                   << 20; // Of a follower, beside the rows.
constexpr auto follower_silence_max = 5s;
constexpr auto pause_after_failure = 500ms;
constexpr auto uptime_step_max = duration{2 * tick_interval};
constexpr auto write_succeeded = "1";

packet refusal_of(std::int64_t channel_id) { return {.to = channel_id}; }

error head_has_changed() {
  return fail(ec::wrong_state, "another node or a restore has changed the tree");
}

/// Takes the same time wherever they differ.
bool is_same_password(std::string_view a, std::string_view b) {
  auto difference = a.size() ^ b.size();
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    difference |= static_cast<unsigned char>(a[i] ^ b[i]);
  return difference == 0;
}

} // namespace

// -- events

void leader::set_master(bool is_master) {
  is_master_ = is_master;
  if (!is_master && term_)
    resign();
}

void leader::receive(const node_id& from, const packet& x, time_point now) {
  if (!term_ || !term_->peers.contains(from) || !term_->peers.at(from).link.accepts(x)) {
    if (!is_master_ || x.to != 0 || now < retry_at_)
      return out_.packets.push_back({from, refusal_of(x.from)});
    if (!term_) {
      term_ = term_state{.id = random_(), .began_at = now};
      out_.store = store_request{term_->id, head_fetch{}};
    }
    term_->peers.insert_or_assign(from, peer{channel{from, true, random_(), now}});
  }
  auto& sender = term_->peers.at(from);
  for (const auto& message : sender.link.receive(x, now)) {
    auto in = jute_reader{message};
    sender.proposals.push_back(proposal{
      proposal_kind{in.int32()}, in.int64(), in.int64(), std::string{in.text()}});
  }
}

void leader::stored(
  std::uint64_t term, const expected<std::string>& reply, time_point now) {
  if (!term_ || term_->id != term)
    return;
  if (auto why = reply ? take_reply(*reply) : reply.error()) {
    out_.failure = std::move(why);
    retry_at_ = now + pause_after_failure;
    resign();
  }
}

leader::output leader::flush(time_point now, std::int64_t wall_ms) {
  if (term_) {
    std::erase_if(term_->peers, [&](const auto& x) {
      return now - x.second.link.heard_at() > follower_silence_max
             || x.second.link.queued_bytes()
                  > backlog_bytes_max + 2 * term_->tree.bytes();
    });
    if (term_->peers.empty())
      resign();
  }
  if (term_) {
    term_->wall_ms = wall_ms;
    if (term_->at == phase::loaded)
      claim();
    else if (term_->at == phase::idle)
      begin_round(now);
    for (auto& [node, x] : term_->peers)
      x.link.flush(now, out_.packets);
  }
  return std::exchange(out_, {});
}

void leader::resign() {
  for (const auto& [node, x] : term_->peers)
    out_.packets.push_back({node, refusal_of(x.link.peer_id())});
  out_.store.reset();
  term_.reset();
}

// -- the shard

error leader::take_reply(const std::string& reply) {
  if (term_->at == phase::scanning)
    return take_page(reply);
  if (term_->at == phase::writing) {
    if (reply != write_succeeded)
      return head_has_changed();
    end_round();
    return {};
  }
  const auto rows = storage::decode_rows(reply);
  if (!rows || rows->size() != 1)
    return fail(ec::malformed, "the shard's reply does not parse");
  const auto& head = rows->front();
  if (term_->at == phase::fetching) {
    term_->head = head;
    scan_from({});
    return {};
  }
  if (!head || head->bytes != term_->head->bytes)
    return head_has_changed();
  end_round();
  return {};
}

void leader::scan_from(std::string key) {
  term_->at = phase::scanning;
  out_.store = store_request{
    term_->id,
    storage::row_scan{
      .last = tree_slot, .prefix = std::string{row_prefix}, .from = std::move(key)}};
}

error leader::take_page(const std::string& reply) {
  const auto page = storage::decode_page(reply);
  if (!page)
    return page.error();
  for (const auto& x : page->rows)
    if (!term_->loader.add(x.at.key, x.value.bytes))
      return fail(
        ec::version_mismatch,
        "a newer version of troupe has written the tree; upgrade this node");
  if (page->next)
    scan_from(page->next->key);
  else
    term_->at = phase::loaded;
  return {};
}

// The write proves that no row has changed during the scan, and stops all earlier leaders.
void leader::claim() {
  auto& tree = term_->tree = std::move(term_->loader).finish();
  const auto& head = term_->head;
  // A restore loses the counter. The time of day keeps it above what clients have seen.
  if (!head || head->bytes.empty())
    tree.restored_zxid = tree.zxid = std::max(tree.zxid + 1, term_->wall_ms << 16);
  for (const auto& [id, x] : tree.sessions())
    touch(id);
  auto when = storage::precondition{
    std::string{head_key}, storage::is_absent{}, storage::space::app};
  if (head)
    when.what = storage::has_version{head->version};
  write(std::move(when));
}

void leader::write(storage::precondition when) {
  term_->head = storage::row{transient_type, 0, 0, head_of(term_->tree, term_->id)};
  auto what = storage::conditional_write{{std::move(when)}, {}, write_succeeded, "0"};
  what.effects.push_back({std::string{head_key}, term_->head, storage::space::app});
  for (const auto& key : std::exchange(term_->changed_keys, {}))
    what.effects.push_back({key, row_of(term_->tree, key), storage::space::app});
  term_->at = phase::writing;
  out_.store = store_request{term_->id, std::move(what)};
}

// -- rounds

void leader::begin_round(time_point now) {
  auto& term = *term_;
  const auto passed = now - std::exchange(term.began_at, now);
  if (!is_copying())
    term.uptime += std::min(passed, uptime_step_max);
  term.round_bytes = 0;
  while (take_turns()) {
  }
  const auto has_answers = std::exchange(term.round_bytes, 0) > 0;
  if (term.uptime - term.swept_at >= tick_interval / 2 && !is_copying())
    sweep();
  if (!term.changed_keys.empty()) {
    write(
      {std::string{head_key}, storage::has_bytes{term.head->bytes}, storage::space::app});
  } else if (has_answers) {
    term.at = phase::confirming;
    out_.store = store_request{term.id, head_fetch{}};
  }
}

// One proposal of each follower, so that a busy one cannot starve the others. Returns whether
// the round can go on.
bool leader::take_turns() {
  auto turn = std::vector<node_id>{};
  const auto is_frozen = is_copying();
  for (const auto& [node, x] : term_->peers)
    if (
      !x.proposals.empty()
      && (!is_frozen || x.proposals.front().kind == proposal_kind::join || x.proposals.front().kind == proposal_kind::touch))
      turn.push_back(node);
  const auto first = random_.below(turn.size() + 1);
  for (std::size_t i = 0; i < turn.size(); ++i) {
    const auto& node = turn[(first + i) % turn.size()];
    auto& from = term_->peers.at(node);
    const auto result = execute(node, from, from.proposals.front());
    if (from.copy_from.empty()) {
      from.proposals.pop_front();
      from.held.text(
        jute_writer{}.code(news_kind::answer).code(result.code).text(result.body).take());
      term_->round_bytes += entry_bytes + result.body.size();
    }
    if (!has_room())
      return false;
  }
  return !turn.empty();
}

// A large tree is encoded in many rounds, because the loop must also run the replicas. The tree
// does not change meanwhile. These rounds do not wait for the follower.
bool leader::is_copying() const {
  return std::ranges::any_of(
    term_->peers, [](const auto& x) { return !x.second.copy_from.empty(); });
}

void leader::end_round() {
  for (auto& [node, x] : term_->peers)
    x.link.send(x.held.take());
  out_.expired = std::exchange(term_->expired, {});
  term_->at = phase::idle;
}

bool leader::has_room() const { return term_->round_bytes < round_bytes_max; }

proposal_result leader::execute(const node_id& node, peer& from, const proposal& x) {
  switch (x.kind) {
    case proposal_kind::join:
      from.has_joined = true;
      from.copy_from = visit_rows(
        term_->tree, from.copy_from, [&](std::string_view key, std::string_view bytes) {
          from.held.text(jute_writer{}.code(news_kind::row).text(key).text(bytes).take());
          term_->round_bytes += key.size() + bytes.size();
          return has_room();
        });
      return {};
    case proposal_kind::touch:
      for (auto in = jute_reader{x.bytes}; !in.rest().empty();)
        touch(in.int64());
      return {};
    case proposal_kind::greet:
      return greet(node, from, x);
    case proposal_kind::request:
      return serve(from, x);
  }
  return {status::unimplemented};
}

proposal_result leader::greet(const node_id& node, const peer& from, const proposal& x) {
  auto in = jute_reader{x.bytes};
  const auto client = in.text();
  const auto hello = parse_greeting(in.rest());
  if (!hello)
    return {status::bad_arguments};
  const auto& sessions = term_->tree.sessions();
  auto id = hello->session;
  if (
    id != 0
    && (!sessions.contains(id) || !is_same_password(sessions.at(id).password, hello->password)))
    return {status::session_expired};
  if (hello->seen_zxid > term_->tree.zxid)
    return {status::bad_version};
  if (id == 0) {
    if (sessions.size() >= config_.sessions_max)
      return {status::quota_exceeded};
    id = term_->tree.zxid + 1;
    commit(
      {{change_kind::open_session, std::string{client}, hello->password, id,
        hello->timeout_ms}});
  }
  const auto before
    = std::exchange(term_->sessions[id], {{}, node, from.link.id(), x.connection});
  touch(id);
  auto* former = find_or_null(term_->peers, before.node);
  if (former != nullptr && former->link.id() == before.channel_id)
    former->held.text(
      jute_writer{}.code(news_kind::eviction).int64(before.connection).take());
  return {status::ok, jute_writer{}.int64(id).take()};
}

proposal_result leader::serve(const peer& from, const proposal& x) {
  // A late request of a former connection must not follow those of the present one.
  const auto* found = find_or_null(term_->sessions, x.session);
  if (
    found == nullptr || found->channel_id != from.link.id()
    || found->connection != x.connection)
    return {status::session_expired};
  const auto asked = parse_request(x.bytes);
  if (!asked || asked->missing)
    return {status::unimplemented};
  if (asked->code == opcode::sync)
    return {status::ok, framed(asked->operations.front().path)};
  if (asked->code == opcode::close_session) {
    end_session(x.session);
    return {};
  }
  auto result = execute_write(
    term_->tree, *asked, {x.session, term_->wall_ms, config_.tree_bytes_max});
  publish(result.changes);
  return {result.code, std::move(result.body)};
}

// -- sessions and containers

void leader::touch(std::int64_t session) {
  const auto& all = term_->tree.sessions();
  if (const auto* found = find_or_null(all, session))
    term_->sessions[session].expires_at
      = term_->uptime + std::chrono::milliseconds{found->timeout_ms};
}

void leader::sweep() {
  auto& term = *term_;
  auto ended = std::vector<std::int64_t>{};
  for (const auto& [id, paths] : term.tree.ephemerals())
    if (!term.sessions.contains(id))
      ended.push_back(id);
  for (const auto& [id, x] : term.sessions)
    if (x.expires_at <= term.uptime)
      ended.push_back(id);
  for (const auto id : ended) {
    if (term.sessions.contains(id))
      term.expired.push_back(term.tree.sessions().at(id).client);
    end_session(id);
    if (!has_room())
      return; // The next round continues.
  }
  if (term.uptime - term.containers_at >= config_.container_interval) {
    for (auto next = term.tree.znodes().begin(); next != term.tree.znodes().end();) {
      const auto& [path, x] = *next++;
      if (x.is_container && x.sequence != 0 && x.children.empty())
        commit({{change_kind::remove, path}});
      if (!has_room())
        return;
    }
    term.containers_at = term.uptime;
  }
  term.swept_at = term.uptime;
}

// Znodes that do not fit into one write are left to `sweep`.
void leader::end_session(std::int64_t session) {
  auto changes = std::vector<change>{};
  if (term_->sessions.erase(session) > 0)
    changes.push_back({.kind = change_kind::close_session, .session = session});
  auto bytes = std::size_t{0};
  if (const auto& all = term_->tree.ephemerals(); all.contains(session))
    for (const auto path : all.at(session)) {
      changes.push_back({change_kind::remove, std::string{path}});
      bytes += entry_bytes + path.size();
      if (bytes > round_bytes_max)
        break;
    }
  commit(changes);
}

void leader::commit(const std::vector<change>& changes) {
  ++term_->tree.zxid;
  for (const auto& x : changes) {
    const auto fits = term_->tree.apply(x, term_->wall_ms);
    TROUPE_ASSERT(fits);
  }
  publish(changes);
}

void leader::publish(const std::vector<change>& changes) {
  if (changes.empty())
    return;
  auto out = jute_writer{};
  out.code(news_kind::transaction)
    .int64(term_->tree.zxid)
    .int64(term_->wall_ms)
    .count(changes.size());
  for (const auto& x : changes) {
    out.code(x.kind).text(x.path).data(x.data).int64(x.session).int32(x.timeout_ms);
    for (auto& key : keys_of(x))
      term_->changed_keys.insert(std::move(key));
  }
  const auto message = out.take();
  term_->round_bytes += message.size() + changes.size() * entry_bytes;
  for (auto& [node, x] : term_->peers)
    if (x.has_joined)
      x.held.text(message);
}

} // namespace troupe::zookeeper
