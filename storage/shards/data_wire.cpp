#include "storage/shards/data_wire.hpp"

#include "actors/remote/codec.hpp"
#include "storage/model/data.pb.h"
#include "storage/model/record_wire.hpp"
#include "storage/replica/messages.hpp"
#include "storage/shards/data_bytes.hpp"

#include <set>
#include <utility>

namespace troupe::storage {

namespace {

// -- to Protobuf

void put(const precondition& x, v1::Precondition& out) {
  out.set_key(x.key);
  out.set_space(to_number(x.space));
  if (const auto* version = std::get_if<has_version>(&x.what))
    out.set_version(version->version);
  else if (const auto* bytes = std::get_if<has_bytes>(&x.what))
    out.set_bytes(bytes->bytes);
  else
    out.set_absent(true);
}

void put(const conditional_write& x, v1::ConditionalWrite& out) {
  for (const auto& from : x.when)
    put(from, *out.add_when());
  for (const auto& from : x.effects)
    storage::put(from, *out.add_effects());
  out.set_reply(x.reply);
  out.set_refusal(x.refusal);
  if (x.owner)
    out.set_owner(*x.owner);
}

void put_terms(const data_read& x, v1::DataRead& out) {
  out.set_level(v1::DataRead::LEASE);
  auto& terms = *out.mutable_for_slaves();
  terms.set_level(
    x.level == read_level::session ? v1::SlaveRead::SESSION
    : x.level == read_level::slave ? v1::SlaveRead::SLAVE
                                   : v1::SlaveRead::ANY);
  storage::put(x.seen, *terms.mutable_seen());
  terms.set_lag_max_ns(x.lag_max.count());
}

void put_order(const read_order& x, v1::ReadOrder& out) {
  storage::put(x.request.client, *out.mutable_client());
  out.set_request(x.request.number);
  out.set_answered_below(x.answered_below);
  out.set_after(x.after);
  out.set_logged_bytes_max(x.logged_bytes_max);
}

struct request_writer {
  v1::DataRequest& request;

  void operator()(const data_write& x) const {
    auto& out = *request.mutable_write();
    storage::put(x.request.client, *out.mutable_client());
    out.set_request(x.request.number);
    out.set_answered_below(x.answered_below);
    if (x.after)
      out.set_after(*x.after);
    if (x.mode)
      out.set_mode(static_cast<v1::Config::Ack>(*x.mode));
    if (const auto* plain = std::get_if<conditional_write>(&x.what))
      put(*plain, *out.mutable_conditional());
    else
      out.set_command(std::get<command>(x.what).bytes);
  }
  void operator()(const data_read& x) const {
    auto& out = *request.mutable_read();
    if (is_for_slaves(x.level))
      put_terms(x, out);
    else
      out.set_level(static_cast<v1::DataRead::Level>(x.level));
    if (x.order)
      put_order(*x.order, *out.mutable_order());
    for (const auto& key : x.keys)
      out.add_keys(key);
    if (const auto* fetch = std::get_if<row_fetch>(&x.what)) {
      out.mutable_fetch()->set_space(to_number(fetch->space));
      out.mutable_fetch()->set_without_bytes(fetch->without_bytes);
    } else {
      out.set_command(std::get<command>(x.what).bytes);
    }
  }
  void operator()(const data_wait& x) const {
    auto& out = *request.mutable_wait();
    storage::put(x.at, *out.mutable_at());
    out.set_replica_count(x.replica_count);
    out.set_patience_ns(x.timeout.count());
  }
  void operator()(const dedup_trim_record& x) const {
    storage::put(x, *request.mutable_closed());
  }
  void operator()(const slot_request& x) const { request.set_slot_request(encode(x)); }
};

// -- from Protobuf; false on values that are never sent

bool get(v1::Precondition& in, precondition& out) {
  out.key = std::move(*in.mutable_key());
  if (!storage::get(in.space(), out.space))
    return false;
  switch (in.what_case()) {
    case v1::Precondition::kAbsent:
      out.what = is_absent{};
      return in.absent();
    case v1::Precondition::kVersion:
      out.what = has_version{in.version()};
      return true;
    case v1::Precondition::kBytes:
      out.what = has_bytes{std::move(*in.mutable_bytes())};
      return true;
    case v1::Precondition::WHAT_NOT_SET:
      return false;
  }
  return false;
}

bool get(v1::ConditionalWrite& in, conditional_write& out) {
  if (in.has_owner())
    out.owner = in.owner();
  for (auto& from : *in.mutable_when())
    if (!get(from, out.when.emplace_back()))
      return false;
  for (auto& from : *in.mutable_effects())
    if (!storage::get(std::move(from), out.effects.emplace_back()))
      return false;
  auto rows = std::set<std::pair<space, std::string_view>>{};
  for (const auto& x : out.effects)
    if (!rows.emplace(x.space, x.key).second)
      return false;
  out.reply = std::move(*in.mutable_reply());
  out.refusal = std::move(*in.mutable_refusal());
  return true;
}

bool get(v1::DataWrite& in, data_write& out) {
  if (
    !storage::get(in.client(), out.request.client) || in.request() == 0
    || in.mode() < v1::Config::ACK_UNSPECIFIED || in.mode() > v1::Config::QUORUM)
    return false;
  out.request.number = in.request();
  out.answered_below = in.answered_below();
  if (in.has_after())
    out.after = in.after();
  if (in.mode() != v1::Config::ACK_UNSPECIFIED)
    out.mode = static_cast<ack_mode>(in.mode());
  switch (in.what_case()) {
    case v1::DataWrite::kCommand:
      out.what = command{std::move(*in.mutable_command())};
      return true;
    case v1::DataWrite::kConditional:
      return get(*in.mutable_conditional(), out.what.emplace<conditional_write>());
    case v1::DataWrite::WHAT_NOT_SET:
      return false;
  }
  return false;
}

bool get(const v1::SlaveRead& in, data_read& out) {
  switch (in.level()) {
    case v1::SlaveRead::SESSION:
      out.level = read_level::session;
      break;
    case v1::SlaveRead::SLAVE:
      out.level = read_level::slave;
      break;
    case v1::SlaveRead::ANY:
      out.level = read_level::any;
      break;
    default:
      return false;
  }
  out.seen = storage::get(in.seen());
  out.lag_max = duration{in.lag_max_ns()};
  return out.lag_max >= duration::zero() && out.lag_max <= lag_max_limit;
}

bool get(const v1::ReadOrder& in, read_order& out) {
  out = {{{}, in.request()}, in.answered_below(), in.after(), in.logged_bytes_max()};
  return storage::get(in.client(), out.request.client);
}

bool get(v1::DataRead& in, data_read& out) {
  if (in.level() < v1::DataRead::MASTER || in.level() > v1::DataRead::LEASE)
    return false;
  out.level = static_cast<read_level>(in.level());
  if (in.has_for_slaves() && !get(in.for_slaves(), out))
    return false;
  if (in.has_order() && !get(in.order(), out.order.emplace()))
    return false;
  for (auto& key : *in.mutable_keys())
    out.keys.push_back(std::move(key));
  if (!in.has_fetch()) {
    out.what = command{std::move(*in.mutable_command())};
    return true;
  }
  auto& fetch = out.what.emplace<row_fetch>();
  fetch.without_bytes = in.fetch().without_bytes();
  return storage::get(in.fetch().space(), fetch.space);
}

bool get(v1::DataRequest& in, data_request& out) {
  if (in.slot() >= slot_count)
    return false;
  out.id = in.id();
  out.in = slot{static_cast<std::uint16_t>(in.slot())};
  out.time_left = duration{in.time_left_ns()};
  switch (in.what_case()) {
    case v1::DataRequest::kWrite:
      return get(*in.mutable_write(), out.what.emplace<data_write>());
    case v1::DataRequest::kRead:
      return get(*in.mutable_read(), out.what.emplace<data_read>());
    case v1::DataRequest::kWait:
      out.what = data_wait{
        storage::get(in.wait().at()), in.wait().replica_count(),
        duration{in.wait().patience_ns()}};
      return true;
    case v1::DataRequest::kClosed:
      return storage::get(in.closed(), out.what.emplace<dedup_trim_record>());
    case v1::DataRequest::kSlotRequest: {
      auto decoded = decode_slot_request(in.slot_request());
      if (decoded)
        out.what = std::move(*decoded);
      return static_cast<bool>(decoded);
    }
    case v1::DataRequest::WHAT_NOT_SET:
      return false;
  }
  return false;
}

bool get(v1::DataAnswer& in, data_answer& out) {
  if (in.status() < v1::DataAnswer::OK || in.status() > v1::DataAnswer::RECORD_LOST)
    return false;
  out.id = in.id();
  out.status = static_cast<answer_status>(in.status());
  if (out.status == answer_status::busy && in.disk_full())
    out.status = answer_status::disk_full;
  if (out.status == answer_status::busy && in.restoring())
    out.status = answer_status::restoring;
  out.reply = std::move(*in.mutable_reply());
  out.at = storage::get(in.at());
  out.at_most = storage::get(in.at_most());
  out.version_base = in.version_base();
  return in.master().empty() || storage::get(in.master(), out.master.emplace());
}

} // namespace

std::string encode(const remote_requests& x) {
  if (x.is_flat && have_flat_form(x.requests))
    return encode_flat(x);
  auto out = v1::DataRequests{};
  out.set_shard(x.shard.value());
  for (const auto& from : x.requests) {
    auto& to = *out.add_requests();
    to.set_id(from.id);
    to.set_slot(from.in.value());
    to.set_time_left_ns(from.time_left.count());
    std::visit(request_writer{to}, from.what);
  }
  return out.SerializeAsString();
}

std::string encode(const remote_answers& x) {
  if (x.is_flat)
    return encode_flat(x);
  auto out = v1::DataAnswers{};
  out.set_shard(x.shard.value());
  for (const auto& from : x.answers) {
    auto& to = *out.add_answers();
    to.set_id(from.id);
    // Earlier versions reject a status that they do not know.
    to.set_disk_full(from.status == answer_status::disk_full);
    to.set_restoring(from.status == answer_status::restoring);
    to.set_status(
      to.disk_full() || to.restoring()
        ? v1::DataAnswer::BUSY
        : static_cast<v1::DataAnswer::Status>(from.status));
    to.set_reply(from.reply);
    storage::put(from.at, *to.mutable_at());
    if (from.at_most != position{})
      storage::put(from.at_most, *to.mutable_at_most());
    to.set_version_base(from.version_base);
    if (from.master)
      to.set_master(to_bytes(from.master->value()));
  }
  return out.SerializeAsString();
}

expected<remote_requests> decode_requests(std::string_view bytes) {
  if (is_flat(bytes))
    return decode_flat_requests(bytes);
  auto malformed = [] { return fail(ec::malformed, "not valid requests of clients"); };
  auto in = v1::DataRequests{};
  if (!parse(as_bytes(bytes), in))
    return malformed();
  auto result = remote_requests{shard_id{in.shard()}, {}};
  for (auto& from : *in.mutable_requests())
    if (!get(from, result.requests.emplace_back()))
      return malformed();
  return result;
}

expected<remote_answers> decode_answers(std::string_view bytes) {
  if (is_flat(bytes))
    return decode_flat_answers(bytes);
  auto malformed = [] { return fail(ec::malformed, "not valid answers to clients"); };
  auto in = v1::DataAnswers{};
  if (!parse(as_bytes(bytes), in))
    return malformed();
  auto result = remote_answers{shard_id{in.shard()}, {}};
  for (auto& from : *in.mutable_answers())
    if (!get(from, result.answers.emplace_back()))
      return malformed();
  return result;
}

void register_data_codecs(actors::message_codecs& codecs) {
  codecs.add<remote_requests>(
    "troupe.storage.requests", actors::lane::bulk,
    [](const remote_requests& x) { return encode(x); }, decode_requests);
  codecs.add<remote_answers>(
    "troupe.storage.answers", actors::lane::bulk,
    [](const remote_answers& x) { return encode(x); }, decode_answers);
}

} // namespace troupe::storage
