#include "storage/checkpoint/copy_source_actor.hpp"

#include "storage/checkpoint/copy_fetcher_actor.hpp"
#include "storage/checkpoint/copy_renewal.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <variant>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

// The replica is on this node.
constexpr auto epoch_deadline = duration{std::chrono::seconds{10}};

// Of one store. Each copy keeps files from being deleted.
constexpr auto backup_copies_max = std::size_t{4};

/// Returns the files in a directory, which has no others.
expected<std::vector<copied_file>> list_files(disk& files, const std::string& path) {
  const auto names = files.list(path);
  if (!names)
    return names.error();
  auto result = std::vector<copied_file>{};
  for (const auto& name : *names) {
    const auto file = files.open(fmt::format("{}/{}", path, name));
    if (!file)
      return file.error();
    const auto size = (*file)->size();
    if (!size)
      return size.error();
    result.push_back({name, *size});
  }
  return result;
}

} // namespace

void copy_source_state::on(const forget_replica& x) {
  stores_.erase(x.shard);
  for (auto i = copies_.begin(); i != copies_.end();)
    if (const auto& to = (i++)->first; to.shard == x.shard)
      remove(receiver{to});
}

void copy_source_state::on(const cluster::peer_identity& from, const copy_query& x) {
  const auto send = [this, node = from.id](copy_answer answer) {
    self_->send(
      in_.links,
      cluster::post{node, copy_fetcher_name, caf::make_message(std::move(answer))});
  };
  take({{x.shard, from.id}, x.copy, send}, x);
}

caf::result<copy_answer> copy_source_state::on(const copy_query& x) {
  auto promise = self_->make_response_promise<copy_answer>();
  const auto deliver
    = [promise](copy_answer answer) mutable { promise.deliver(std::move(answer)); };
  take({{x.shard, {}, x.copy}, x.copy, deliver}, x);
  return promise;
}

caf::result<located_copy> copy_source_state::on(const locate_copy& x) {
  if (const auto* copy = find({{x.shard, {}, x.copy}, x.copy, {}}))
    return located_copy{copy->system_path};
  return fail(
    ec::not_found, fmt::format("the copy of shard {} is gone", x.shard.value()));
}

void copy_source_state::take(const asked_copy& in, const copy_query& x) {
  std::visit([&](const auto& what) { on(in, what); }, x.what);
  plan_removal();
}

copy_source_state::made_copy* copy_source_state::find(const asked_copy& in) {
  const auto found = copies_.find(in.by);
  if (found == copies_.end() || found->second.number != in.copy)
    return nullptr;
  found->second.asked_at = in_.context->clock->now();
  return &found->second;
}

void copy_source_state::on(const asked_copy& in, const copy_wanted&) {
  if (find(in) != nullptr)
    send_list(in);
  else if (renewed_by(in) != nullptr)
    renew(in);
  else
    make_and_list(in);
}

copy_source_state::made_copy* copy_source_state::renewed_by(const asked_copy& in) {
  const auto found = copies_.find(in.by);
  return found != copies_.end() && found->second.number + 1 == in.copy ? &found->second
                                                                       : nullptr;
}

// A copy that is still good gets the new id. The receiver has all of its large files already.
void copy_source_state::renew(const asked_copy& in) {
  self_->request(stores_.at(in.by.shard).replica, epoch_deadline, atom::status_v)
    .then(
      [this, in](const replica_status& x) {
        auto* old = renewed_by(in);
        if (
          old != nullptr && old->log_base
          && log_outlasts_copy(old->list.at.seq, *old->log_base, x.base))
          old->number = in.copy;
        if (find(in) != nullptr)
          send_list(in);
        else
          make_and_list(in);
        plan_removal();
      },
      [in](const error& why) { in.answer(copy_refused{sentence_of(why)}); });
}

void copy_source_state::make_and_list(const asked_copy& in) {
  remove(in.by);
  const auto shard = in.by.shard;
  const auto found = stores_.find(shard);
  if (found == stores_.end())
    return in.answer(copy_refused{"this node has no replica of the shard"});
  if (in.by.node == node_id{})
    make_room_for_backup(shard);
  auto made = made_copy{};
  made.number = in.copy;
  made.path = found->second.directory + "/copy-" + std::to_string(in.copy);
  if (const auto why = make(made, found->second)) {
    in_.context->log.warn("a store cannot be copied", "shard", shard, "why", render(why));
    if (auto failure = in_.files->remove(made.path))
      in_.context->log.warn("a copy cannot be removed", "why", render(failure));
    return in.answer(copy_refused{sentence_of(why)});
  }
  in_.context->log.info("a store was copied", "shard", shard, "at", made.list.at);
  // Making it may have taken long.
  made.asked_at = in_.context->clock->now();
  copies_.emplace(in.by, std::move(made));
  send_list(in);
}

error copy_source_state::make(made_copy& copy, const serve_copies& from) {
  auto made = from.rows->copy_to("copy-" + std::to_string(copy.number));
  if (!made)
    return std::move(made.error());
  auto files = list_files(*in_.files, copy.path);
  if (!files)
    return std::move(files.error());
  copy.system_path = std::move(made->path);
  copy.list = {std::move(made->database), made->at, {}, std::move(*files)};
  return {};
}

// The epoch is asked for after the copy was made. So no record in the copy was committed in
// a later one.
void copy_source_state::send_list(const asked_copy& in) {
  const auto replica = stores_.at(in.by.shard).replica;
  self_->request(replica, epoch_deadline, atom::status_v)
    .then(
      [this, in](const replica_status& x) {
        if (auto* copy = find(in)) {
          copy->list.of_source = x.at;
          copy->log_base = copy->log_base.value_or(x.base);
          in.answer(copy->list);
        } else {
          in.answer(copy_gone{});
        }
      },
      [in](const error& why) { in.answer(copy_refused{sentence_of(why)}); });
}

void copy_source_state::on(const asked_copy& in, const piece_wanted& x) {
  const auto* copy = find(in);
  if (copy == nullptr)
    return in.answer(copy_gone{});
  auto piece = read(*copy, x);
  if (piece)
    return in.answer(std::move(*piece));
  in_.context->log.warn(
    "a copy cannot be read", "shard", in.by.shard, "why", render(piece.error()));
  in.answer(copy_refused{sentence_of(piece.error())});
}

expected<copy_piece>
copy_source_state::read(const made_copy& from, const piece_wanted& x) const {
  if (x.file >= from.list.files.size() || x.offset >= from.list.files[x.file].bytes)
    return fail(ec::invalid_argument, "the copy does not have this piece");
  const auto& listed = from.list.files[x.file];
  const auto file = in_.files->open(from.path + "/" + listed.name);
  if (!file)
    return file.error();
  const auto left = listed.bytes - x.offset;
  auto result = copy_piece{x.file, x.offset, {}};
  result.bytes.resize(std::min<std::uint64_t>(left, copy_piece_bytes));
  const auto got
    = (*file)->read(x.offset, std::as_writable_bytes(std::span{result.bytes}));
  if (!got)
    return got.error();
  if (*got != result.bytes.size())
    return fail(ec::corrupt, from.path + "/" + listed.name + " has become shorter");
  return result;
}

void copy_source_state::on(const asked_copy& in, const copy_done&) {
  if (find(in) != nullptr)
    remove(in.by);
  in.answer(copy_gone{});
}

void copy_source_state::remove(const receiver& of) {
  const auto found = copies_.find(of);
  if (found == copies_.end())
    return;
  if (auto why = in_.files->remove(found->second.path)) // The next start removes it.
    in_.context->log.warn("a copy cannot be removed", "why", render(why));
  copies_.erase(found);
}

/// Removes the copy that no backup has asked for the longest, if there are too many.
void copy_source_state::make_room_for_backup(shard_id shard) {
  const auto first = copies_.lower_bound({shard});
  const auto end = std::find_if(first, copies_.end(), [&](const auto& x) {
    return x.first.shard != shard || x.first.node != node_id{};
  });
  if (static_cast<std::size_t>(std::distance(first, end)) < backup_copies_max)
    return;
  const auto idlest = std::min_element(first, end, [](const auto& a, const auto& b) {
    return a.second.asked_at < b.second.asked_at;
  });
  remove(receiver{idlest->first});
}

void copy_source_state::plan_removal() {
  for (const auto& [to, copy] : copies_)
    alarm_.plan(self_, *in_.context->clock, copy.asked_at + in_.keep_for);
}

void copy_source_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  const auto now = in_.context->clock->now();
  for (auto i = copies_.begin(); i != copies_.end();)
    if (const auto& [to, copy] = *i++; now >= copy.asked_at + in_.keep_for)
      remove(receiver{to});
  plan_removal();
}

copy_source_actor::behavior_type make_copy_source(
  copy_source_actor::stateful_pointer<copy_source_state> self,
  copy_source_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](serve_copies& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](const cluster::peer_identity& from, const copy_query& x) {
      state->on(from, x);
    },
    [state](const copy_query& x) { return state->on(x); },
    [state](const locate_copy& x) { return state->on(x); },
    [](const digest_job& x) { return rows_digest{x.digest()}; },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::storage
