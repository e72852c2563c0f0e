#include "storage/checkpoint/copy_fetcher_actor.hpp"

#include "actors/base/marks.hpp"
#include "storage/checkpoint/copy_source_actor.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

/// Before a replica is told that a transfer has failed. It tries again at once.
constexpr auto failure_pause = duration{2s};

constexpr auto progress_interval = duration{500ms};

/// How often to look whether a replaced store is still in use.
constexpr auto retired_interval = duration{1s};

} // namespace

void copy_fetcher_state::start(
  copy_fetcher_environment environment, random_source random) {
  in_ = std::move(environment);
  random_.emplace(random);
}

void copy_fetcher_state::on(fetch_copy& x) {
  on(forget_replica{x.shard}); // It may ask for a copy of another source.
  waiting_.push_back(std::move(x));
  begin_next();
}

void copy_fetcher_state::on(const source_deposed& x) {
  if (under_way_ && under_way_->wanted.shard == x.shard) {
    under_way_->is_source_deposed = true;
    return perform(under_way_->core.source_deposed(now()));
  }
  const auto found = std::ranges::find(waiting_, x.shard, &fetch_copy::shard);
  if (found == waiting_.end())
    return;
  self_->send(found->to, copy_failed{});
  waiting_.erase(found);
}

void copy_fetcher_state::on(const forget_replica& x) {
  std::erase_if(waiting_, [&](const fetch_copy& y) { return y.shard == x.shard; });
  if (!under_way_ || under_way_->wanted.shard != x.shard)
    return;
  under_way_.reset();
  begin_next();
}

void copy_fetcher_state::begin_next() {
  if (under_way_ || waiting_.empty())
    return;
  auto wanted = std::move(waiting_.front());
  waiting_.pop_front();
  auto config = copy_transfer_config{};
  config.bytes_per_second = in_.bytes_per_second;
  config.piece_count_max = piece_count_for_lane(in_.lane_window_bytes);
  auto core = copy_transfer{wanted.shard, (*random_)(), config, now()};
  auto files = incoming_copy{*in_.files, wanted.directory};
  in_.context->log.info(
    "a copy of another replica is fetched", "shard", wanted.shard, "from", wanted.source);
  under_way_.emplace(transfer{std::move(wanted), std::move(core), std::move(files)});
  perform(under_way_->core.tick(now()));
}

void copy_fetcher_state::ask(const copy_query& x) {
  self_->send(
    in_.links,
    cluster::post{under_way_->wanted.source, copy_source_name, caf::make_message(x)});
}

void copy_fetcher_state::perform(const copy_transfer::output& out) {
  for (const auto& x : out.ask)
    ask(x);
  if (out.complete) {
    finish();
    return;
  }
  if (out.failed) {
    give_up(*out.failed, true);
    return;
  }
  tell_progress();
  alarm_.plan(self_, *in_.context->clock, out.wake_at);
}

void copy_fetcher_state::on(const cluster::peer_identity& from, const copy_answer& x) {
  if (!under_way_ || from.id != under_way_->wanted.source || !under_way_->core.awaits(x))
    return;
  if (const auto* refused = std::get_if<copy_refused>(&x.what))
    give_up(refused->why, true);
  else if (buggify<"storage: slaves depend on unreliable copies">())
    give_up("the other replica does not answer", true);
  else if (const auto why = take(x))
    give_up(sentence_of(why), false);
}

error copy_fetcher_state::check_room(std::uint64_t bytes) const {
  if (in_.room == nullptr || in_.room->has_room_for(*in_.files, bytes, now()))
    return {};
  return fail(
    ec::busy, "the disk has no room for the copy; make room, or enlarge the disk");
}

/// Stores what has arrived. Fails if the disk does.
error copy_fetcher_state::take(const copy_answer& x) {
  auto& [wanted, core, files, told_at, is_source_deposed] = *under_way_;
  if (const auto* list = std::get_if<copy_list>(&x.what)) {
    auto missing = files.begin(*list);
    if (!missing)
      return std::move(missing.error());
    auto bytes = std::uint64_t{0};
    for (const auto place : *missing)
      bytes += list->files[place].bytes;
    if (auto why = check_room(bytes))
      return why;
    perform(core.listed(*list, std::move(*missing), now()));
  } else if (const auto* piece = std::get_if<copy_piece>(&x.what)) {
    for (const auto& next : core.arrived(*piece, now())) {
      if (auto why = check_room(next.bytes.size()))
        return why;
      if (auto why = files.write(next))
        return why;
    }
    perform(core.stored(now()));
  } else {
    perform(core.gone(now()));
  }
  return {};
}

void copy_fetcher_state::tell_progress() {
  auto& x = *under_way_;
  const auto& progress = x.core.progress();
  if (progress.done_bytes > 0 && now() < x.told_at + progress_interval)
    return;
  x.told_at = now();
  self_->send(x.wanted.to, progress);
}

void copy_fetcher_state::finish() {
  ask({under_way_->wanted.shard, under_way_->core.copy(), copy_done{}});
  auto opened = open_copy();
  if (!opened) {
    give_up(sentence_of(opened.error()), false);
    return;
  }
  const auto& wanted = under_way_->wanted;
  in_.context->log.info(
    "a copy of another replica has arrived", "shard", wanted.shard, "at",
    opened->applied.at);
  self_->send(wanted.to, std::move(*opened));
  under_way_.reset();
  begin_next();
}

expected<copy_arrived> copy_fetcher_state::open_copy() {
  auto& [wanted, core, files, told_at, is_source_deposed] = *under_way_;
  const auto& listed = core.list();
  const auto at = in_.check_copy(files.path());
  if (!at)
    return at.error();
  if (*at != listed.at)
    return fail(
      ec::corrupt,
      "the copy ends at " + to_string(*at) + " instead of " + to_string(listed.at));
  const auto number = files.adopt();
  if (!number)
    return number.error();
  auto result = open(wanted.directory, *number);
  if (result)
    result->of_source = listed.of_source;
  else if (auto failure = in_.files->remove(store_path(wanted.directory, *number)))
    return failure;
  return result;
}

expected<copy_arrived>
copy_fetcher_state::open(const std::string& directory, store_number number) const {
  auto rows = in_.open_store(directory, number);
  if (!rows)
    return std::move(rows.error());
  auto applied = (*rows)->load();
  if (!applied)
    return std::move(applied.error());
  return copy_arrived{{}, number, std::move(*rows), std::move(*applied)};
}

/// Ends the transfer. The next one goes on with its files, unless they may be damaged.
void copy_fetcher_state::give_up(const std::string& why, bool keeps_files) {
  mark<"storage: the transfer of a copy fails">();
  auto ended = std::move(*under_way_);
  under_way_.reset();
  in_.context->log.warn(
    "no copy of another replica", "shard", ended.wanted.shard, "from",
    ended.wanted.source, "why", why);
  if (!keeps_files)
    if (auto failure = ended.files.remove())
      in_.context->log.warn("a copy cannot be removed", "why", render(failure));
  in_.context->clock->schedule(
    caf::actor_cast<caf::strong_actor_ptr>(ended.wanted.to),
    ended.is_source_deposed ? duration{} : failure_pause,
    caf::make_message(copy_failed{}));
  begin_next();
}

// -- replaced stores

void copy_fetcher_state::on(retire_store& x) {
  retired_.push_back({x.what, std::move(x.path)});
  x.what.reset(); // If this was the last one, the store is closed here, which takes time.
  remove_retired();
}

void copy_fetcher_state::remove_retired() {
  std::erase_if(retired_, [this](const retired_store& x) {
    if (!x.what.expired())
      return false;
    if (auto why = in_.files->remove(x.path)) // The next start removes it.
      in_.context->log.warn("a replaced store cannot be removed", "why", render(why));
    return true;
  });
  if (!retired_.empty())
    alarm_.plan(self_, *in_.context->clock, now() + retired_interval);
}

void copy_fetcher_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  remove_retired();
  if (under_way_)
    perform(under_way_->core.tick(now()));
}

copy_fetcher_actor::behavior_type make_copy_fetcher(
  copy_fetcher_actor::stateful_pointer<copy_fetcher_state> self,
  copy_fetcher_environment environment, random_source random) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment), random);
  return {
    [state](fetch_copy& x) { state->on(x); },
    [state](const source_deposed& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](retire_store& x) { state->on(x); },
    [state](const cluster::peer_identity& from, const copy_answer& x) {
      state->on(from, x);
    },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::storage
