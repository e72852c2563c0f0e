#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/actors/types/record_wire.hpp"
#include "router/actors/types/type_record.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using v1::FieldForm;
using v1::StoredField;
using v1::StoredType;

const StoredField* with_number(const StoredType& in, std::uint32_t number) {
  const auto found = std::ranges::find(in.fields(), number, &StoredField::number);
  return found == in.fields().end() ? nullptr : &*found;
}

bool has_had_name(const StoredField& x, const std::string& name) {
  return std::ranges::any_of(x.forms(), [&](const auto& y) { return y.name() == name; });
}

bool has_value(const StoredField& in, const v1::StoredEnumValue& x) {
  return std::ranges::any_of(in.values(), [&](const auto& y) {
    return y.name() == x.name() && y.number() == x.number();
  });
}

bool has_same_type(const FieldForm& x, const FieldForm& y) {
  return x.type() == y.type() && x.count() == y.count()
         && x.default_value() == y.default_value();
}

bool is_same_form(const FieldForm& x, const FieldForm& y) {
  return has_same_type(x, y) && x.name() == y.name() && x.oneof_name() == y.oneof_name();
}

bool has_had_form(const StoredField& x, const FieldForm& form) {
  return std::ranges::any_of(
    x.forms(), [&](const auto& y) { return is_same_form(y, form); });
}

/// The rules for the fields of one message. Each returns a problem, or an empty text.
struct field_rules {
  const v1::TypeRecord& stored_record;
  const v1::TypeRecord& declared_record;
  const StoredType& stored;
  const StoredType& declared;

  /// @param was Null if the number is new.
  [[nodiscard]] std::string problem(const StoredField* was, const StoredField& is) const {
    if (auto found = other_number(was, is); !found.empty())
      return found;
    if (was == nullptr)
      return last_form(is).count() == FieldForm::REQUIRED
               ? fmt::format("is new, but '{}' is required", last_form(is).name())
               : "";
    for (auto found :
         {other_type(*was, is), reused(*was, is), other_value(*was, is),
          joins_oneof(*was, is)})
      if (!found.empty())
        return found;
    return {};
  }

  [[nodiscard]] std::string
  other_number(const StoredField* was, const StoredField& is) const {
    const auto& name = last_form(is).name();
    if (was != nullptr && has_had_name(*was, name))
      return {};
    for (const auto& other : stored.fields()) {
      // A migration keeps the former field under another name.
      const auto is_kept = with_number(declared, other.number()) != nullptr;
      if (has_had_name(other, name) && (was != nullptr || !is_kept))
        return fmt::format("is '{}', which is stored as field {}", name, other.number());
    }
    return {};
  }

  [[nodiscard]] std::string
  other_type(const StoredField& was, const StoredField& is) const {
    const auto& form = last_form(is);
    if (std::ranges::any_of(
          was.forms(), [&](const auto& x) { return has_same_type(x, form); }))
      return {};
    for (const auto& x : was.forms())
      if (!reads_all(form, x))
        return fmt::format(
          "is stored as '{}', but the program declares '{}'",
          declaration_of(x, was, stored_record),
          declaration_of(form, is, declared_record));
    return {};
  }

  [[nodiscard]] static std::string reused(const StoredField& was, const StoredField& is) {
    const auto& name = last_form(is).name();
    if (!was.removed() || has_had_name(was, name))
      return {};
    return fmt::format(
      "was '{}' until it was removed, and the program uses the number for '{}'",
      last_form(was).name(), name);
  }

  [[nodiscard]] static std::string
  other_value(const StoredField& was, const StoredField& is) {
    for (const auto& value : is.values())
      for (const auto& x : was.values())
        if (x.name() == value.name() && !has_value(was, value))
          return fmt::format(
            "('{}') stores {} as {}, but the program declares it as {}",
            last_form(is).name(), x.name(), x.number(), value.number());
    return {};
  }

  // A oneof keeps only the last of its fields that the data has.
  [[nodiscard]] std::string
  joins_oneof(const StoredField& was, const StoredField& is) const {
    const auto& group = last_form(is).oneof_name();
    if (group.empty() || has_had_form(was, last_form(is)))
      return {};
    const auto& former = last_form(was).oneof_name();
    for (const auto& other : declared.fields()) {
      const auto* other_was = with_number(stored, other.number());
      if (
        &other != &is && other_was != nullptr && last_form(other).oneof_name() == group
        && (former.empty() || last_form(*other_was).oneof_name() != former))
        return fmt::format(
          "('{}') can be stored beside '{}', but the program has both in the oneof '{}'",
          last_form(is).name(), last_form(other).name(), group);
    }
    return {};
  }
};

/// Walks through both records at once. Each pair of messages that are found at the same place
/// becomes one message, so recursive types end.
class record_merge {
public:
  record_merge(const v1::TypeRecord& stored, const v1::TypeRecord& declared)
      : stored_{stored}, declared_{declared} {}

  [[nodiscard]] type_verdict run() {
    merge_key();
    merge_roots();
    // NOLINTNEXTLINE(modernize-loop-convert): the list grows meanwhile.
    for (std::size_t next = 0; next < places_.size(); ++next)
      merge_message(places_[next]);
    result_.merged = merged_.SerializeAsString();
    return std::move(result_);
  }

private:
  /// The index of a message in the stored record and in the declared one.
  struct place {
    std::optional<std::uint32_t> stored;
    std::optional<std::uint32_t> declared;

    friend bool operator==(const place&, const place&) = default;
  };

  std::uint32_t index_of(const place& x) {
    const auto found = std::ranges::find(places_, x) - places_.begin();
    if (found == std::ssize(places_))
      places_.push_back(x);
    return static_cast<std::uint32_t>(found);
  }

  void complain(std::string problem) {
    if (!has_element(result_.problems, problem))
      result_.problems.push_back(std::move(problem));
  }

  void merge_key() {
    const auto was = stored_.key_number();
    const auto is = declared_.key_number();
    merged_.set_key_number(is);
    result_.adds = was != is;
    if (was != 0 && was != is)
      complain(fmt::format(
        "the key is field {} of the stored requests, but field {} in the program", was,
        is));
  }

  void merge_roots() {
    const auto name_of = [](const v1::StoredRoot& x) {
      return x.has_rows() ? std::optional{x.rows()} : std::nullopt;
    };
    auto roots = std::map<std::optional<std::string>, place>{};
    for (const auto& x : stored_.roots())
      roots[name_of(x)].stored = x.message();
    for (const auto& x : declared_.roots())
      roots[name_of(x)].declared = x.message();
    for (const auto& [rows, at] : roots) {
      auto& root = *merged_.add_roots();
      if (rows)
        root.set_rows(*rows);
      root.set_message(index_of(at));
      result_.adds = result_.adds || !at.stored;
    }
  }

  void merge_message(place at) {
    const auto& none = StoredType::default_instance();
    const auto& was = at.stored ? stored_.messages(static_cast<int>(*at.stored)) : none;
    const auto& is
      = at.declared ? declared_.messages(static_cast<int>(*at.declared)) : none;
    auto fields
      = std::map<std::uint32_t, std::pair<const StoredField*, const StoredField*>>{};
    for (const auto& x : was.fields())
      fields[x.number()].first = &x;
    for (const auto& x : is.fields())
      fields[x.number()].second = &x;
    auto& message = *merged_.add_messages();
    message.set_name(at.declared ? is.name() : was.name());
    const auto rules = field_rules{stored_, declared_, was, is};
    for (const auto& [number, both] : fields) {
      const auto* before = both.first;
      if (at.stored && both.second != nullptr)
        if (const auto found = rules.problem(before, *both.second); !found.empty()) {
          complain(fmt::format("field {} of {} {}", number, is.name(), found));
          before = nullptr;
        }
      auto& field = *message.add_fields() = merged_field(before, both.second);
      if (at.declared)
        field.set_removed(both.second == nullptr);
    }
  }

  StoredField merged_field(const StoredField* was, const StoredField* is) {
    auto result = was != nullptr ? *was : StoredField{};
    auto inner = place{};
    if (result.has_message())
      inner.stored = result.message();
    if (is != nullptr) {
      add_form(*is, result);
      if (is->has_message())
        inner.declared = is->message();
    }
    if (inner.stored || inner.declared)
      result.set_message(index_of(inner));
    return result;
  }

  void add_form(const StoredField& x, StoredField& to) {
    const auto& form = last_form(x);
    auto& forms = *to.mutable_forms();
    const auto known = std::ranges::find_if(
      forms, [&](const FieldForm& y) { return is_same_form(y, form); });
    if (known == forms.end())
      result_.adds = true;
    else
      forms.erase(known);
    *forms.Add() = form;
    to.set_number(x.number());
    for (const auto& value : x.values())
      if (!has_value(to, value)) {
        *to.add_values() = value;
        result_.adds = true;
      }
  }

  const v1::TypeRecord& stored_;
  const v1::TypeRecord& declared_;
  std::vector<place> places_; // Of each message of `merged_`.
  v1::TypeRecord merged_;
  type_verdict result_;
};

} // namespace

type_verdict compare_types(const std::string& stored, const std::string& declared) {
  const auto is = read_type_record(declared);
  TROUPE_ASSERT(is.engaged());
  const auto was = read_type_record(stored);
  auto result = record_merge{was ? *was : v1::TypeRecord::default_instance(), *is}.run();
  if (!was)
    result.problems.push_back(sentence_of(was.error()));
  return result;
}

} // namespace troupe::router
