#include "storage/replica/shipment_bytes.hpp"

#include "storage/model/byte_fields.hpp"
#include "storage/model/record_bytes.hpp"

#include <utility>

namespace troupe::storage {

namespace {

constexpr auto shipment_format = std::uint8_t{1};

// The kinds of messages in a bundle.
constexpr auto bundled_ship = std::uint8_t{1};
constexpr auto bundled_ack = std::uint8_t{2};

// -- to bytes. `Out` is a `byte_counter` or a `byte_writer`.

template <class Out>
void put_address(Out& out, const message& x) {
  out.id(x.cluster.value());
  out.number(x.shard.value());
  out.number(x.from.value());
  out.number(x.from_incarnation.value());
  out.number(x.to.value());
  out.number(x.to_incarnation.value());
  out.number(x.config.value());
  out.number(x.at.value());
}

template <class Out>
void put_shipment(Out& out, const message& x) {
  const auto& body = std::get<ship>(x.body);
  out.number(shipment_format);
  put_address(out, x);
  out.number(body.stream);
  out.number(body.prev.at.value());
  out.number(body.prev.seq.value());
  out.number(body.commit.value());
  for (const auto& each : body.records)
    out.raw(encoded(*each));
}

template <class Out>
void put_bundled(Out& out, const message& x) {
  if (const auto* ack = std::get_if<ship_ack>(&x.body)) {
    out.number(bundled_ack);
    put_address(out, x);
    out.number(ack->acked.value());
    out.number(ack->applied.value());
    out.number(ack->credit_bytes);
    out.number(std::uint8_t{ack->asks_commit});
    return;
  }
  auto counter = byte_counter{};
  put_shipment(counter, x);
  out.number(bundled_ship);
  out.number(static_cast<std::uint32_t>(counter.size()));
  put_shipment(out, x);
}

// -- from bytes. They return false on values that no replica writes.

bool get_address(byte_reader& in, message& out) {
  out.cluster = cluster_id{in.id()};
  out.shard = shard_id{in.number<std::uint32_t>()};
  out.from = replica_id{in.number<std::uint64_t>()};
  out.from_incarnation = incarnation{in.number<std::uint64_t>()};
  out.to = replica_id{in.number<std::uint64_t>()};
  out.to_incarnation = incarnation{in.number<std::uint64_t>()};
  out.config = lsn{in.number<std::uint64_t>()};
  out.at = epoch{in.number<std::uint64_t>()};
  return !out.cluster.value().nil() && out.from != replica_id{0}
         && out.to != replica_id{0} && out.from_incarnation != incarnation{0}
         && out.config <= lsn_limit;
}

/// Only the position before the first record of any log has epoch 0.
bool get_ship_header(byte_reader& in, epoch sender, ship& out) {
  out.stream = in.number<std::uint64_t>();
  out.prev.at = epoch{in.number<std::uint64_t>()};
  out.prev.seq = lsn{in.number<std::uint64_t>()};
  out.commit = lsn{in.number<std::uint64_t>()};
  return out.commit <= lsn_limit && out.prev.seq <= lsn_limit && out.prev.at <= sender
         && (out.prev.at == epoch{0}) == (out.prev.seq == lsn{0});
}

bool get_ack(byte_reader& in, ship_ack& out) {
  out.acked = lsn{in.number<std::uint64_t>()};
  out.applied = lsn{in.number<std::uint64_t>()};
  out.credit_bytes = in.number<std::uint64_t>();
  const auto asks_commit = in.number<std::uint8_t>();
  out.asks_commit = asks_commit == 1;
  return out.acked <= lsn_limit && out.applied <= lsn_limit && asks_commit <= 1;
}

/// Whether the records continue the log after `prev`, up to the sender's epoch.
/// @pre they follow each other.
bool continues_after(const position& prev, const ship& body, epoch sender) {
  if (body.records.empty())
    return true;
  const auto& first = body.records.front()->at;
  return first.seq == prev.seq.next() && first.at >= prev.at
         && body.records.back()->at.at <= sender;
}

error not_a_shipment(const std::string& why) {
  return fail(ec::malformed, "not valid records from a replica: " + why);
}

} // namespace

std::string encode_shipment(const message& x) {
  return written_by([&x](auto& out) { put_shipment(out, x); });
}

expected<message> decode_shipment(std::string_view bytes) {
  auto in = byte_reader{as_bytes(bytes)};
  if (const auto format = in.number<std::uint8_t>(); format != shipment_format)
    return not_a_shipment("their format is " + std::to_string(format) + ", not 1");
  auto result = message{};
  auto& body = result.body.emplace<ship>();
  if (!get_address(in, result) || !get_ship_header(in, result.at, body) || in.failed())
    return not_a_shipment("the header has a field out of range");
  auto records = decode_records(in.rest());
  if (!records)
    return not_a_shipment(sentence_of(records.error()));
  body.records = std::move(*records);
  if (!continues_after(body.prev, body, result.at))
    return not_a_shipment("they do not follow " + to_string(body.prev));
  return result;
}

std::string encode_bundle(std::span<const message> messages) {
  return written_by([messages](auto& out) {
    for (const auto& each : messages)
      put_bundled(out, each);
  });
}

expected<std::vector<message>> decode_bundle(std::string_view bytes) {
  auto result = std::vector<message>{};
  for (auto in = byte_reader{as_bytes(bytes)}; !in.done();) {
    const auto kind = in.number<std::uint8_t>();
    if (kind == bundled_ship) {
      auto shipped = decode_shipment(in.text());
      if (!shipped)
        return std::move(shipped.error());
      result.push_back(std::move(*shipped));
      continue;
    }
    auto& ack = result.emplace_back();
    if (
      kind != bundled_ack || !get_address(in, ack)
      || !get_ack(in, ack.body.emplace<ship_ack>()) || in.failed())
      return not_a_shipment("a bundle has a field out of range");
  }
  return result;
}

} // namespace troupe::storage
