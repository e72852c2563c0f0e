#include "router/rules/lane_maker.hpp"

#include "actors/base/containers.hpp"

#include <cstddef>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

bool has_any(const lane_maker::selection& x) { return has_element(x, true); }

lane_maker::selection in_both(lane_maker::selection a, const lane_maker::selection& b) {
  for (auto i = std::size_t{0}; i < a.size(); ++i)
    a[i] = a[i] && b[i];
  return a;
}

lane_maker::selection in_either(lane_maker::selection a, const lane_maker::selection& b) {
  for (auto i = std::size_t{0}; i < a.size(); ++i)
    a[i] = a[i] || b[i];
  return a;
}

} // namespace

lane_maker::lane_maker(
  const std::vector<route_provider>& providers, const call_side& caller,
  const attached_texts* attached, explanation* steps)
    : providers_{providers}, caller_{caller}, attached_{attached}, steps_{steps},
      preferred_(providers.size(), true), allowed_(providers.size(), true) {}

void lane_maker::apply(const routing_rule& rule) {
  const auto* tag = std::get_if<tag_rule>(&rule.what);
  if (tag == nullptr)
    narrow(rule, kept_by(rule, caller_, attached_), rule.force || blocks(rule));
  else if (tag->attached.empty())
    apply_node_tag(rule, *tag);
  else
    apply_attached_tag(rule, *tag);
}

void lane_maker::apply_script(const routing_rule& rule, const expected<selection>& kept) {
  if (!kept)
    tell(rule, "it fails: " + sentence_of(kept.error()));
  narrow(rule, kept ? *kept : selection(providers_.size()), rule.force);
}

void lane_maker::apply_share(const routing_rule& rule, const routing_rule* drawn) {
  auto group = kept_by(rule, caller_, attached_);
  if (steps_ != nullptr)
    tell(
      rule,
      fmt::format(
        "{} % of the calls {}, and this one is {}among them", rule.percent.value_or(0),
        blocks(rule) ? "are blocked" : "go to " + names_of(group),
        drawn == &rule ? "" : "not "));
  if (drawn == &rule) {
    narrow(rule, group, rule.force || blocks(rule));
  } else if (drawn == nullptr) {
    group.flip();
    narrow(rule, group, rule.force);
  }
}

void lane_maker::apply_node_tag(const routing_rule& rule, const tag_rule& tag) {
  if (steps_ != nullptr && !attachment_in(attached_, tag.tag).empty())
    tell(
      rule, fmt::format(
              "compares the tags of nodes; with attached = \"{}\" it follows the request",
              tag.tag));
  auto kept = kept_by(rule, caller_, nullptr);
  if (!rule.force && !has_any(in_both(preferred_, kept))) {
    auto untagged = caller_;
    untagged.tags.erase(tag.tag);
    kept = kept_by(rule, untagged, nullptr);
  }
  narrow(rule, kept, rule.force);
}

// The lane comes before what earlier rules prefer, or a request would leave it for a zone.
void lane_maker::apply_attached_tag(const routing_rule& rule, const tag_rule& tag) {
  if (steps_ != nullptr) {
    const auto value = attachment_in(attached_, tag.attached);
    tell(
      rule, value.empty()
              ? fmt::format(
                "the call has no attachment {}, so it uses providers without the tag {}",
                tag.attached, tag.tag)
              : fmt::format("the call is for providers with {}={}", tag.tag, value));
  }
  const auto own = in_both(kept_by(rule, caller_, attached_), allowed_);
  if (rule.force)
    return narrow(rule, own, true);
  allowed_ = in_either(in_both(kept_by(rule, caller_, nullptr), allowed_), own);
  const auto& best = has_any(own) ? own : allowed_;
  const auto kept = in_both(preferred_, best);
  preferred_ = has_any(kept) ? kept : best;
  // With none left the calls wait, as they do while the only provider restarts.
  tell(rule, "keeps " + names_of(preferred_));
}

void lane_maker::narrow(const routing_rule& rule, const selection& kept, bool is_forced) {
  auto next = in_both(preferred_, kept);
  if (is_forced) {
    allowed_ = in_both(std::move(allowed_), kept);
    is_blocked_ = !has_any(allowed_);
    if (is_blocked_)
      return tell(rule, blocks(rule) ? "blocks the call" : "keeps none");
    if (!has_any(next)) // The rules before it were only preferences.
      next = allowed_;
  }
  if (!has_any(next))
    return tell(rule, "would keep none, and so is ignored");
  preferred_ = std::move(next);
  tell(rule, "keeps " + names_of(preferred_));
}

lane_maker::selection lane_maker::kept_by(
  const routing_rule& rule, const call_side& caller,
  const attached_texts* attached) const {
  auto result = selection(providers_.size());
  for (auto i = std::size_t{0}; i < result.size(); ++i)
    result[i] = keeps(rule, providers_[i].who, caller, attached);
  return result;
}

void lane_maker::tell(const routing_rule& rule, const std::string& what) const {
  if (steps_ != nullptr)
    steps_->add("rule", rule.name + ": " + what);
}

// The first ones are enough for people.
std::string lane_maker::names_of(const selection& x) const {
  constexpr auto names_max = 20;
  auto result = std::string{};
  auto count = 0;
  for (auto i = std::size_t{0}; i < x.size(); ++i)
    if (x[i] && ++count <= names_max)
      result += (result.empty() ? "" : " ") + providers_[i].name;
  if (count > names_max)
    result += " and " + std::to_string(count - names_max) + " more";
  return result.empty() ? "none" : result;
}

} // namespace troupe::router
