#include "router/front/routes/pcre2_pattern.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

namespace troupe::router::front {

namespace {

constexpr std::uint32_t captured_groups_max = 10;

/// What a match needs beside its expression. A thread keeps it, with the heap that has grown.
struct match_space {
  match_space() {
    constexpr auto heap_kib_max = 8 * 1'024;
    pcre2_set_heap_limit(context.get(), heap_kib_max);
    pcre2_set_depth_limit(context.get(), 50'000);
    pcre2_set_match_limit(context.get(), 10'000'000);
  }

  std::unique_ptr<pcre2_match_context, void (*)(pcre2_match_context*)> context{
    pcre2_match_context_create(nullptr), pcre2_match_context_free};
  std::unique_ptr<pcre2_match_data, void (*)(pcre2_match_data*)> data{
    pcre2_match_data_create(captured_groups_max, nullptr), pcre2_match_data_free};
};

struct match_progress {
  match_budget& budget;
  std::int64_t position = 0;
};

// The match limit of PCRE2 begins anew at each start position, and ignores how far a repetition
// runs. So PCRE2 calls this function before each item.
int count_step(pcre2_callout_block* at, void* data) {
  auto& x = *static_cast<match_progress*>(data);
  const auto position = static_cast<std::int64_t>(at->current_position);
  x.budget.steps_left
    -= 1 + std::abs(position - std::exchange(x.position, position)) / 16;
  return x.budget.is_spent() ? PCRE2_ERROR_CALLOUT : 0;
}

PCRE2_SPTR code_units_of(std::string_view text) {
  return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data());
}

template <class T>
T info_of(const pcre2_code& code, std::uint32_t what) {
  auto result = T{};
  pcre2_pattern_info(&code, what, &result);
  return result;
}

} // namespace

error check_no_delimiters(std::string_view expression) {
  for (const auto* mark : {"~^", "~*", "~ ", "/^"})
    if (expression.starts_with(mark))
      return fail(
        ec::invalid_config,
        "write an expression without the ~ of nginx or slashes around it; (?i) ignores case");
  return {};
}

expected<pcre2_pattern> pcre2_pattern::compile(std::string_view expression) {
  if (auto why = check_no_delimiters(expression))
    return why;
  auto mistake = 0;
  auto offset = std::size_t{0};
  auto result = pcre2_pattern{};
  result.code_.reset(
    pcre2_compile(
      code_units_of(expression), expression.size(), PCRE2_AUTO_CALLOUT, &mistake, &offset,
      nullptr),
    pcre2_code_free);
  if (result.code_)
    return result;
  auto text = std::array<PCRE2_UCHAR, 256>{};
  pcre2_get_error_message(mistake, text.data(), text.size());
  return fail(ec::invalid_config, std::string{text.begin(), std::ranges::find(text, 0)});
}

bool pcre2_pattern::match(
  std::string_view text, std::vector<std::string>* groups, match_budget& budget) const {
  if (budget.is_spent())
    return false;
  thread_local const auto space = match_space{};
  auto progress = match_progress{budget};
  pcre2_set_callout(space.context.get(), count_step, &progress);
  const auto outcome = pcre2_match(
    code_.get(), code_units_of(text), text.size(), 0, 0, space.data.get(),
    space.context.get());
  if (outcome < 0 && outcome != PCRE2_ERROR_NOMATCH)
    budget.steps_left = -1;
  if (outcome < 0 || groups == nullptr)
    return outcome >= 0;
  const auto* offsets = pcre2_get_ovector_pointer(space.data.get());
  groups->assign(std::min<std::size_t>(group_count() + 1, captured_groups_max), {});
  for (std::size_t i = 0; i < groups->size(); ++i)
    if (const auto begin = offsets[2 * i]; begin < offsets[2 * i + 1])
      (*groups)[i] = text.substr(begin, offsets[2 * i + 1] - begin);
  return true;
}

std::size_t pcre2_pattern::group_count() const {
  return info_of<std::uint32_t>(*code_, PCRE2_INFO_CAPTURECOUNT);
}

std::map<std::string, std::size_t> pcre2_pattern::group_names() const {
  auto result = std::map<std::string, std::size_t>{};
  const auto* entry = info_of<PCRE2_SPTR>(*code_, PCRE2_INFO_NAMETABLE);
  const auto entry_bytes = info_of<std::uint32_t>(*code_, PCRE2_INFO_NAMEENTRYSIZE);
  // An entry is [u16 number BE][name][0].
  for (auto left = info_of<std::uint32_t>(*code_, PCRE2_INFO_NAMECOUNT); left > 0;
       --left, entry += entry_bytes)
    result.emplace(reinterpret_cast<const char*>(entry + 2), entry[0] * 256U + entry[1]);
  return result;
}

std::size_t pcre2_pattern::code_bytes() const {
  return info_of<std::size_t>(*code_, PCRE2_INFO_SIZE);
}

} // namespace troupe::router::front
