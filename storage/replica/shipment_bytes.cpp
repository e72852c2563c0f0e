#include "storage/replica/shipment_bytes.hpp"

#include "storage/model/byte_fields.hpp"
#include "storage/model/record_bytes.hpp"

#include <utility>

namespace troupe::storage {

namespace {

constexpr auto shipment_format = std::uint8_t{1};

/// `Out` is a `byte_counter` or a `byte_writer`.
template <class Out>
void put_header(Out& out, const message& x, const ship& body) {
  out.number(shipment_format);
  out.id(x.cluster.value());
  out.number(x.shard.value());
  out.number(x.from.value());
  out.number(x.from_incarnation.value());
  out.number(x.to.value());
  out.number(x.to_incarnation.value());
  out.number(x.config.value());
  out.number(x.at.value());
  out.number(body.stream);
  out.number(body.prev.at.value());
  out.number(body.prev.seq.value());
  out.number(body.commit.value());
}

void get_header(byte_reader& in, message& out, ship& body) {
  out.cluster = cluster_id{in.id()};
  out.shard = shard_id{in.number<std::uint32_t>()};
  out.from = replica_id{in.number<std::uint64_t>()};
  out.from_incarnation = incarnation{in.number<std::uint64_t>()};
  out.to = replica_id{in.number<std::uint64_t>()};
  out.to_incarnation = incarnation{in.number<std::uint64_t>()};
  out.config = lsn{in.number<std::uint64_t>()};
  out.at = epoch{in.number<std::uint64_t>()};
  body.stream = in.number<std::uint64_t>();
  body.prev.at = epoch{in.number<std::uint64_t>()};
  body.prev.seq = lsn{in.number<std::uint64_t>()};
  body.commit = lsn{in.number<std::uint64_t>()};
}

/// Only the position before the first record of any log has epoch 0.
bool is_valid_header(const message& x, const ship& body) {
  return !x.cluster.value().nil() && x.from != replica_id{0} && x.to != replica_id{0}
         && x.from_incarnation != incarnation{0} && x.config <= lsn_limit
         && body.commit <= lsn_limit && body.prev.seq <= lsn_limit && body.prev.at <= x.at
         && (body.prev.at == epoch{0}) == (body.prev.seq == lsn{0});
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
  const auto& body = std::get<ship>(x.body);
  auto size = byte_counter{};
  put_header(size, x, body);
  auto record_size = std::size_t{0};
  for (const auto& each : body.records)
    record_size += bytes_of(*each);
  auto result = std::string(size.size() + record_size, '\0');
  auto out = byte_writer{reinterpret_cast<std::byte*>(result.data())};
  put_header(out, x, body);
  for (const auto& each : body.records)
    out.raw(encoded(*each));
  return result;
}

expected<message> decode_shipment(std::string_view bytes) {
  auto in = byte_reader{as_bytes(bytes)};
  if (const auto format = in.number<std::uint8_t>(); format != shipment_format)
    return not_a_shipment("their format is " + std::to_string(format) + ", not 1");
  auto result = message{};
  auto& body = result.body.emplace<ship>();
  get_header(in, result, body);
  if (in.failed() || !is_valid_header(result, body))
    return not_a_shipment("the header has a field out of range");
  auto records = decode_records(in.rest());
  if (!records)
    return not_a_shipment(sentence_of(records.error()));
  body.records = std::move(*records);
  if (!continues_after(body.prev, body, result.at))
    return not_a_shipment("they do not follow " + to_string(body.prev));
  return result;
}

} // namespace troupe::storage
