#include "router/front/cache/purge_tracker.hpp"
#include "router/front/cache/purges.pb.h"

namespace troupe::router::front {

std::string encode_purges(const purge_record& x) {
  auto result = troupe::cache::v1::Purges{};
  result.set_last(x.last);
  for (const auto& label : x.labels)
    result.add_labels(label);
  for (const auto& [node, mark] : x.fronts) {
    auto& front = *result.add_fronts();
    front.set_node(node);
    front.set_mark(mark);
  }
  return result.SerializeAsString();
}

std::optional<purge_record> decode_purges(const std::string& bytes) {
  auto x = troupe::cache::v1::Purges{};
  if (!x.ParseFromString(bytes))
    return std::nullopt;
  auto result = purge_record{x.last(), {x.labels().begin(), x.labels().end()}, {}};
  for (const auto& front : x.fronts())
    result.fronts.emplace(front.node(), front.mark());
  return result;
}

} // namespace troupe::router::front
