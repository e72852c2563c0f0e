#include "storage/replica/protocol.hpp"

#include <algorithm>

namespace troupe::storage {

bool operator==(const ship& a, const ship& b) {
  auto same = [](const record_ptr& x, const record_ptr& y) { return *x == *y; };
  return a.stream == b.stream && a.prev == b.prev && a.commit == b.commit
         && std::ranges::equal(a.records, b.records, same);
}

const char* name_of(const message_body& x) {
  return std::visit([](const auto& body) { return body.name; }, x);
}

} // namespace troupe::storage
