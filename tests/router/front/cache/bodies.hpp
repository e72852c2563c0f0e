/// Bodies of pages for tests.
#pragma once

#include "router/front/cache/store.hpp"

#include <string_view>

namespace troupe::router {

using namespace troupe::router::front;

/// Null if `store` has no room.
inline page_body_ptr body_in(page_store& store, std::string_view text) {
  auto result = store.make_body();
  if (!store.reserve(*result, text.size()))
    return nullptr;
  result->append(text);
  return result;
}

} // namespace troupe::router
