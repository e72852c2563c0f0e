#include "monitor/http/watch_registry.hpp"

#include "actors/parts/command.hpp"
#include "monitor/http/changed_value.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace troupe::monitor {

namespace {

std::string event_text(std::string_view kind, const std::string& fields) {
  return std::string{"event: "}
    .append(kind)
    .append("\ndata: {")
    .append(fields)
    .append("}\n\n");
}

std::string name_field(const watch& x) {
  return R"("watch":)" + parts::json_text(x.path);
}

std::string event_text(
  std::string_view kind, const watch& what, std::uint64_t number,
  const std::string& fields) {
  return event_text(
    kind, R"("seq":)" + std::to_string(number) + "," + name_field(what) + "," + fields);
}

std::string
snapshot_of(const watch& what, std::uint64_t number, const std::string& value) {
  return event_text("snapshot", what, number, R"("value":)" + value);
}

} // namespace

bool watch_registry::add(listener who, const std::vector<watch>& what) {
  for (const auto& x : what)
    watches_[x].listeners[who] = false;
  if (watches_.size() <= watches_max_)
    return true;
  remove(who);
  return false;
}

void watch_registry::remove(listener who) {
  for (auto& [what, x] : watches_)
    x.listeners.erase(who);
  std::erase_if(watches_, [](const auto& x) { return x.second.listeners.empty(); });
}

std::vector<watch> watch_registry::due(time_point now) {
  auto result = std::vector<watch>{};
  for (auto& [what, x] : watches_)
    if (!x.is_running && now >= x.next_run) {
      x.is_running = true;
      x.next_run = now + interval_;
      result.push_back(what);
    }
  return result;
}

time_point watch_registry::next_due() const {
  auto result = time_point::max();
  for (const auto& [what, x] : watches_)
    if (!x.is_running)
      result = std::min(result, x.next_run);
  return result;
}

std::vector<watch_registry::event>
watch_registry::answered(const watch& what, const api_answer& x) {
  const auto found = watches_.find(what);
  if (found == watches_.end())
    return {};
  auto& known = found->second;
  known.is_running = false;
  auto snapshot = event{};
  auto change = event{};
  if (x.status != 200) {
    change.text = event_text("failure", name_field(what) + R"(,"error":)" + x.json);
    for (auto& [who, is_current] : known.listeners) {
      is_current = false; // So that a snapshot says when it succeeds again.
      change.to.push_back(who);
    }
    return std::exchange(known.failure, change.text) == change.text ? std::vector<event>{}
                                                                    : std::vector{change};
  }
  known.failure.clear();
  const auto has_changed = known.value != x.json;
  if (has_changed)
    ++known.number;
  for (auto& [who, is_current] : known.listeners)
    if (!std::exchange(is_current, true))
      snapshot.to.push_back(who);
    else if (has_changed)
      change.to.push_back(who);
  if (!snapshot.to.empty())
    snapshot.text = snapshot_of(what, known.number, x.json);
  if (!change.to.empty())
    change.text
      = event_text("change", what, known.number, change_between(known.value, x.json));
  known.value = x.json;
  auto result = std::vector<event>{};
  for (auto* each : {&snapshot, &change})
    if (!each->to.empty())
      result.push_back(std::move(*each));
  return result;
}

void watch_registry::missed(listener who, const watch& what) {
  if (const auto found = watches_.find(what); found != watches_.end())
    if (auto& all = found->second.listeners; all.contains(who))
      all[who] = false;
}

std::string watch_registry::catch_up(listener who) {
  auto result = std::string{};
  for (auto& [what, x] : watches_) {
    const auto found = x.listeners.find(who);
    if (found == x.listeners.end() || found->second)
      continue;
    if (!x.failure.empty()) {
      result += x.failure;
    } else if (!x.value.empty()) {
      found->second = true;
      result += snapshot_of(what, x.number, x.value);
    }
  }
  return result;
}

} // namespace troupe::monitor
