#include "monitor/journal/queue.hpp"

#include <string>
#include <utility>

namespace troupe::monitor {

namespace {

constexpr auto texts_max = std::size_t{3};
constexpr auto text_bytes_max = std::size_t{1'000};

bool concerns_nodes(event_kind x) { return x <= event_kind::left; }

/// One event in place of `all`, and of `more` that are not known.
journal_event combined(const std::vector<const journal_event*>& all, std::size_t more) {
  auto result = *all.front();
  const auto count = all.size() + more;
  result.id += " and " + std::to_string(count - 1) + " more";
  result.subject
    = std::to_string(count) + (concerns_nodes(result.kind) ? " nodes" : " events");
  result.node.clear();
  result.author.clear();
  result.text.clear();
  for (std::size_t i = 0; i < all.size() && i < texts_max; ++i)
    result.text += all[i]->text + "; ";
  result.text
    += "and " + std::to_string(count - std::min(all.size(), texts_max)) + " more";
  if (all.size() > texts_max)
    result.text += ':';
  for (auto i = texts_max; i < all.size(); ++i) {
    if (result.text.size() > text_bytes_max) {
      result.text += " ...";
      break;
    }
    result.text += ' ' + all[i]->subject;
  }
  return result;
}

} // namespace

void journal_queue::add(journal_event x) {
  // Beyond the limit, one event of each kind stays to carry the count of the others.
  if (waiting_.size() < waiting_max || uncounted_.try_emplace(x.kind, 0).second)
    waiting_.push_back(std::move(x));
  else
    ++uncounted_[x.kind];
}

const std::vector<journal_event>& journal_queue::batch() {
  if (!batch_.empty() || waiting_.empty())
    return batch_;
  auto by_kind = std::map<event_kind, std::vector<const journal_event*>>{};
  for (const auto& x : waiting_)
    by_kind[x.kind].push_back(&x);
  for (const auto& x : waiting_) {
    const auto& alike = by_kind[x.kind];
    const auto more = uncounted_.contains(x.kind) ? uncounted_[x.kind] : 0;
    if (more == 0 && alike.size() <= alike_max)
      batch_.push_back(x);
    else if (alike.front() == &x)
      batch_.push_back(combined(alike, more));
  }
  waiting_.clear();
  uncounted_.clear();
  return batch_;
}

} // namespace troupe::monitor
