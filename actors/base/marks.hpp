/// Marks name the rare paths that safety depends on, so that the simulator can count them, aim
/// faults at them, and make them common. In production, each costs one test of a global pointer.
///
/// A name is "AREA: what happens", such as "storage: a write is refused in a handover". The areas
/// are the features of `sim --focus`. Places with the same name are one mark.
/// Source: CODE_PROBE and BUGGIFY of FoundationDB.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <string_view>

namespace troupe {

/// Each mark of the program adds itself to a list before `main` begins.
class mark_site : public noncopyable {
public:
  explicit mark_site(const char* name) : name_{name}, next_{first_} { first_ = this; }

  [[nodiscard]] std::string_view name() const { return name_; }
  [[nodiscard]] std::string_view area() const {
    return name().substr(0, name().find(':'));
  }

  [[nodiscard]] static const mark_site* first() { return first_; }
  [[nodiscard]] const mark_site* next() const { return next_; }

private:
  // NOLINTNEXTLINE(readability-identifier-naming): a private member.
  static inline const mark_site* first_ = nullptr;

  const char* name_;
  const mark_site* next_;
};

/// While one exists, it gets all marks. Only a simulation has one, so there is only one thread.
class mark_observer : public noncopyable {
public:
  [[nodiscard]] static mark_observer* present() { return present_; }

  virtual void reached(const mark_site& x) = 0;

  /// Returns 0 for the usual path. Otherwise, up to 1, how unusual the code shall behave.
  [[nodiscard]] virtual double buggify(const mark_site& x) = 0;

protected:
  mark_observer() : outer_{present_} { present_ = this; }
  ~mark_observer() { present_ = outer_; }

private:
  // NOLINTNEXTLINE(readability-identifier-naming): a private member.
  static inline mark_observer* present_ = nullptr;

  mark_observer* outer_;
};

/// A string literal as the argument of a template.
template <std::size_t Size>
struct mark_name {
  // NOLINTNEXTLINE(*-explicit-*,*-avoid-c-arrays): a literal converts to it.
  constexpr mark_name(const char (&x)[Size]) {
    for (std::size_t i = 0; i < Size; ++i)
      text[i] = x[i];
  }

  char text[Size]{}; // NOLINT(*-avoid-c-arrays): std::array would lengthen each symbol.
};

template <mark_name Name>
inline const mark_site site_of_mark{Name.text};

/// Reports that a rare path is taken.
template <mark_name Name>
[[gnu::always_inline]] inline void mark() {
  if (auto* observer = mark_observer::present()) [[unlikely]]
    observer->reached(site_of_mark<Name>);
}

/// Whether the caller shall do something that is legal, but unusual, such as to refuse a request or
/// to evict an entry. Always false in production. Each `true` counts as a mark.
template <mark_name Name>
[[nodiscard, gnu::always_inline]] inline bool buggify() {
  auto* observer = mark_observer::present();
  return observer != nullptr && observer->buggify(site_of_mark<Name>) > 0;
}

/// Like `buggify`, for an additional delay of up to `longest`. Always zero in production.
template <mark_name Name>
[[nodiscard, gnu::always_inline]] inline duration buggify_delay(duration longest) {
  auto* observer = mark_observer::present();
  if (observer == nullptr) [[likely]]
    return {};
  return std::chrono::duration_cast<duration>(
    longest * observer->buggify(site_of_mark<Name>));
}

} // namespace troupe
