// Answers the questions of `troupe backup` and `troupe restore`.
#include "actors/parts/part.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/parts.hpp"
#include "storage/checkpoint/copy_source_actor.hpp"
#include "storage/checkpoint/copy_wire.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/admin.pb.h"

#include <chrono>
#include <utility>
#include <variant>
#include <vector>

#include <caf/actor_cast.hpp>

namespace troupe::router {

namespace {

namespace wire = storage::v1;

// Long enough for an election.
constexpr auto restore_deadline = duration{std::chrono::seconds{10}};

error no_member_yet() {
  return fail(ec::wrong_state, "this node has not joined its cluster yet");
}

void copy_store(
  const parts::asked& in, const wire::CopyQuery& x,
  const parts::answer<wire::CopyQuery>& to) {
  const auto source = caf::actor_cast<storage::copy_source_actor>(
    in.node->names->find(storage::copy_source_name));
  auto question = storage::copy_question{};
  auto asked = x.question();
  if (!source)
    return to.fail(no_member_yet());
  if (!from_wire(asked, question))
    return to.fail(fail(ec::malformed, "the question for a copy is malformed"));
  if (std::holds_alternative<storage::copy_wanted>(question.what))
    in.node->context.log.info(
      "a copy is made for a backup", "who", in.who, "shard", question.shard);
  in.self->request(source, in.deadline, question)
    .then(
      [to](const storage::copy_answer& answer) {
        auto reply = wire::CopyQuery::Reply{};
        to_wire(answer, *reply.mutable_answer());
        to(std::move(reply));
      },
      to.failed());
}

/// Returns the writes that restore the rows; none if the request is malformed.
std::optional<std::vector<data_write_request>> writes_of(wire::RestoreRows x) {
  auto result = std::vector<data_write_request>{};
  for (auto& each : *x.mutable_slots()) {
    if (each.slot() >= storage::slot_count)
      return std::nullopt;
    auto write = storage::conditional_write{};
    for (auto& effect : *each.mutable_effects())
      if (!storage::get(std::move(effect), write.effects.emplace_back()))
        return std::nullopt;
    auto& request = result.emplace_back();
    request.in = slot{static_cast<std::uint16_t>(each.slot())};
    request.what = std::move(write);
    request.time_left = restore_deadline;
  }
  for (auto& each : *x.mutable_settings())
    result.push_back(write_catalog(
      storage::catalog_put{
        std::move(*each.mutable_key()), std::move(*each.mutable_value()),
        storage::is_anything{}},
      restore_deadline));
  return result;
}

void restore_rows(
  const parts::asked& in, const wire::RestoreRows& x,
  const parts::answer<wire::RestoreRows>& to) {
  const auto client = in.node->board->get<data_client_actor>();
  auto writes = writes_of(x);
  if (!client)
    return to.fail(no_member_yet());
  if (!writes)
    return to.fail(fail(ec::malformed, "the rows to be restored are malformed"));
  const auto all = parts::gathering<error>::make(writes->size() + 1, [to](error& why) {
    if (why)
      to.fail(why);
    else
      to({});
  });
  for (auto& each : *writes)
    in.self->request(client, 2 * restore_deadline, std::move(each))
      .then(
        [all](const data_reply&) { all->one_less(); },
        [all](const error& why) {
          all->state = why;
          all->one_less();
        });
  all->one_less();
}

/// The log names who copies a shard once, not for each piece.
parts::question copying() {
  auto result = parts::answering(copy_store);
  result.print = {};
  return result;
}

/// Keeps the rows from the log.
parts::question restoring() {
  auto result = parts::answering(restore_rows);
  result.print = [](const std::string&) { return std::string{}; };
  return result;
}

} // namespace

parts::part backups_part() {
  return {
    .name = "backups",
    .stage = parts::part_stage::member,
    .needs = {"shards", "data"},
    .questions = {copying(), restoring()}};
}

} // namespace troupe::router
