/// A base for classes whose objects can be neither copied nor moved: interfaces, owners of
/// resources, and objects that callbacks point to.
#pragma once

namespace troupe {

struct noncopyable {
  noncopyable() = default;
  noncopyable(const noncopyable&) = delete;
  noncopyable& operator=(const noncopyable&) = delete;
};

} // namespace troupe
