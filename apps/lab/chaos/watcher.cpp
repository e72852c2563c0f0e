#include "apps/lab/chaos/watcher.hpp"

#include "apps/lab/chaos/node_client.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto interval = 200ms;
constexpr auto silent = "silent";

} // namespace

class watcher::observer {
public:
  observer(
    apps::local_node node, const run_clock& clock, const std::atomic<bool>& end,
    bool reads_alerts)
      : node_{std::move(node)}, clock_{clock}, end_{end}, reads_alerts_{reads_alerts} {}

  void run() {
    while (!end_) {
      look();
      std::this_thread::sleep_for(interval);
    }
  }

  std::vector<member_sample> take() { return std::move(samples_); }
  [[nodiscard]] const std::vector<alert_sighting>& alerts() const { return alerts_; }

private:
  void look() {
    // Connects each time, because the node may have been started again.
    if (client_.connect(node_))
      return note(node_.name, silent);
    const auto phase = client_.phase();
    const auto members = client_.members();
    if (!phase || !members)
      return note(node_.name, silent);
    note(node_.name, *phase);
    for (const auto& x : members->members())
      if (x.name() != node_.name)
        note(x.name(), x.state());
    if (reads_alerts_)
      look_at_alerts();
  }

  void look_at_alerts() {
    const auto reply = client_.alerts();
    if (!reply)
      return;
    for (const auto& x : reply->alerts())
      if (seen_alerts_.insert(x.id() + " " + x.text()).second)
        alerts_.push_back(
          {clock_.now(), node_.name, x.condition(), x.subject(), x.text()});
  }

  void note(const std::string& subject, const std::string& state) {
    if (std::exchange(last_[subject], state) != state)
      samples_.push_back({clock_.now(), node_.name, subject, state});
  }

  apps::local_node node_;
  const run_clock& clock_;
  const std::atomic<bool>& end_;
  bool reads_alerts_;
  std::set<std::string> seen_alerts_;
  std::vector<alert_sighting> alerts_;
  node_client client_;
  std::map<std::string, std::string> last_;
  std::vector<member_sample> samples_;
};

watcher::watcher(
  const std::vector<apps::local_node>& nodes, const run_clock& clock, bool reads_alerts) {
  for (const auto& node : nodes)
    observers_.push_back(
      std::make_unique<observer>(node, clock, stopping_, reads_alerts));
  for (auto& x : observers_)
    threads_.emplace_back([one = x.get()] { one->run(); });
}

watcher::~watcher() { static_cast<void>(stop()); }

std::vector<alert_sighting> watcher::alerts() const {
  auto result = std::vector<alert_sighting>{};
  for (const auto& x : observers_)
    result.insert(result.end(), x->alerts().begin(), x->alerts().end());
  return result;
}

std::vector<member_sample> watcher::stop() {
  stopping_ = true;
  for (auto& x : threads_)
    x.join();
  threads_.clear();
  auto result = std::vector<member_sample>{};
  for (auto& x : observers_)
    std::ranges::move(x->take(), std::back_inserter(result));
  std::ranges::stable_sort(result, {}, &member_sample::at);
  return result;
}

} // namespace troupe::lab
