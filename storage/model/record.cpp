#include "storage/model/record.hpp"

#include "storage/model/record_bytes.hpp"
#include "storage/model/record_view.hpp"

#include <array>

namespace troupe::storage {

struct record::decoded {
  decoded(record_payload what, byte_buffer encoded)
      : payload{std::move(what)}, bytes{std::move(encoded)} {}
  decoded(const position& where, record_payload what)
      : payload{std::move(what)}, bytes{encode(where, payload)} {}

  record_payload payload;
  byte_buffer bytes; // Empty if the record has borrowed them.
};

record::record(position where, const decoded* owned)
    : at{where}, bytes{owned->bytes}, decoded_{owned} {}

record::record(position where, record_payload what)
    : record{where, std::make_unique<decoded>(where, std::move(what)).release()} {}

record::record(position where, record_payload what, byte_buffer encoded)
    : record{
      where, std::make_unique<decoded>(std::move(what), std::move(encoded)).release()} {}

record::~record() { const auto owned = std::unique_ptr<const decoded>{decoded_.load()}; }

// Threads that come at the same time all decode it, and use the result of the first.
const record_payload& record::payload() const {
  const auto* known = decoded_.load();
  if (known != nullptr)
    return known->payload;
  auto made = std::make_unique<decoded>(write_in(*this).value().copy(), byte_buffer{});
  if (decoded_.compare_exchange_strong(known, made.get()))
    known = made.release();
  return known->payload;
}

std::string to_string(const slot_range& x) {
  return to_string(x.first) + (x.first == x.last ? "" : "-" + to_string(x.last));
}

std::string kind_of(const record& x) {
  // In the order of `record_payload`.
  static constexpr auto names
    = std::array{"write", "epoch_start", "config", "slot_own", "dedup_trim", "slot_move"};
  return names.at(x.kind());
}

} // namespace troupe::storage
