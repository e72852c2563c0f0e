#include "storage/clocks/comparison.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::clocks {

namespace {

using namespace std::chrono_literals;

constexpr auto usual_peer_count = std::size_t{4};
constexpr auto wide_peer_count = std::size_t{16};

// A later answer says too little about the time.
constexpr auto round_deadline = duration{1s};

// Between two looks at the system's clock, and between rounds while something is wrong.
constexpr auto look_interval = duration{1s};

// The only node of a cluster has nobody to warn, and should hardly wake up while it is idle.
constexpr auto lone_look_interval = duration{5s};

// Members are reported one by one. One round should ask all of them.
constexpr auto news_delay = duration{5ms};

// A node that has started waits so long for other nodes, and then for a majority.
constexpr auto startup_timeout = duration{3s};

duration median_of(std::vector<duration> all) {
  std::ranges::sort(all);
  const auto low = all[(all.size() - 1) / 2];
  return low + (all[all.size() / 2] - low) / 2;
}

} // namespace

comparison::comparison(const settings& config, const node_id& self, reading at)
    : config_{config}, self_{self},
      is_only_node_{!config.expects_peers}, system_{at.skew()}, used_{system_},
      reference_{system_}, confirmed_{!config.expects_peers},
      state_{config.expects_peers ? startup::waiting : startup::done},
      alone_at_{at.now + startup_timeout}, round_at_{at.now + config.interval} {}

// -- events

comparison::output comparison::member(const node_id& id, peer_kind kind, reading at) {
  auto out = observe(at);
  if (id == self_)
    return finish(std::move(out), at.now);
  const auto keep = [&](std::set<node_id>& in, peer_kind which) {
    return kind == which ? in.insert(id).second : in.erase(id) > 0;
  };
  const auto changes_peers = keep(peers_, peer_kind::answers);
  const auto changes_old = keep(too_old_, peer_kind::too_old);
  is_only_node_ = false;
  const auto is_in_doubt = state_ != startup::done || !confirmed_ || asks_widely_;
  if (
    ((changes_peers || changes_old) && is_in_doubt)
    || (changes_peers && peers_.size() == 1))
    round_at_ = std::min(round_at_, at.now + news_delay);
  return finish(std::move(out), at.now);
}

comparison::output comparison::asked(const clock_query& x, reading at) {
  auto out = observe(at);
  if (x.has_jumped)
    round_at_ = std::min(round_at_, at.now + news_delay);
  return finish(std::move(out), at.now);
}

clock_answer comparison::answer_to(const clock_query& x, reading at) const {
  return clock_answer{
    x.round, at.wall, wall_point{at.now.time_since_epoch() + used_}, confirmed_};
}

comparison::output
comparison::answered(const node_id& from, const clock_answer& x, reading at) {
  auto out = observe(at);
  const auto is_awaited = round_ && x.round == round_number_
                          && at.now <= round_->began + round_deadline
                          && round_->silent.erase(from) > 0;
  if (is_awaited) {
    const auto half = (at.now - round_->began) / 2;
    const auto middle = round_->began + half;
    round_->samples.push_back(
      {reading{middle, x.system}.skew(), reading{middle, x.used}.skew(), half,
       x.confirmed});
    first_answer_at_ = first_answer_at_.value_or(at.now);
    judge(at.now, round_->silent.empty());
  }
  return finish(std::move(out), at.now);
}

comparison::output comparison::tick(reading at) { return finish(observe(at), at.now); }

comparison::output comparison::observe(reading at) {
  auto out = output{};
  const auto change = at.skew() - std::exchange(system_, at.skew());
  if (std::chrono::abs(change) >= jump_min) {
    out.jump = change;
    has_jumped_ = true;
    asks_widely_ = true;
    round_at_ = at.now;
  } else if (std::chrono::abs(system_ - used_) < jump_min) {
    used_ = system_;
  }
  return out;
}

comparison::output comparison::finish(output out, time_point now) {
  if (round_ && now >= round_->began + round_deadline)
    judge(now, true);
  if (now >= round_at_)
    begin_round(out, now);
  if (state_ == startup::waiting && now >= alone_at_ && !first_answer_at_)
    state_ = startup::alone;
  out.wake_at
    = std::min(round_at_, now + (is_only_node_ ? lone_look_interval : look_interval));
  if (round_)
    out.wake_at = std::min(out.wake_at, round_->began + round_deadline);
  return out;
}

// -- rounds

void comparison::begin_round(output& out, time_point now) {
  const auto count
    = std::min(peers_.size(), asks_widely_ ? wide_peer_count : usual_peer_count);
  auto next = peers_.upper_bound(self_);
  for (; out.ask.size() < count; ++next) {
    if (next == peers_.end())
      next = peers_.begin();
    out.ask.push_back(*next);
  }
  out.question = clock_query{++round_number_, std::exchange(has_jumped_, false)};
  round_ = open_round{
    .began = now,
    .asked_count = count,
    .silent = {out.ask.begin(), out.ask.end()},
    .is_final = asks_widely_ || count == peers_.size()};
  round_at_ = time_point::max();
  if (count == 0)
    judge(now, true);
}

bool comparison::is_far(duration a, duration b) const {
  return std::chrono::abs(a - b) > config_.offset_max;
}

bool comparison::agree(const sample& a, const sample& b) const {
  return std::chrono::abs(a.system - b.system)
         <= config_.offset_max + a.error_max + b.error_max;
}

/// Called after each answer, because a majority need not wait for a node that has died.
void comparison::judge(time_point now, bool is_over) {
  const auto own = sample{system_, used_, {}, confirmed_};
  auto all = round_->samples;
  all.push_back(own);
  const auto majority_around = [&](const sample& centre) {
    auto group = std::vector<duration>{};
    for (const auto& x : all)
      if (agree(centre, x))
        group.push_back(x.system);
    // A node that has lost all others is no majority: it may be cut off.
    const auto is_majority
      = group.size() > 1 && 2 * group.size() > round_->asked_count + 1;
    return is_majority ? std::optional{median_of(std::move(group))} : std::nullopt;
  };
  const auto is_unanimous
    = std::ranges::all_of(all, [&](const sample& x) { return agree(own, x); });
  const auto may_decide = is_unanimous || round_->is_final;
  auto majority = majority_around(own);
  const auto is_own = majority.has_value();
  for (const auto& x : round_->samples)
    if (!majority)
      majority = majority_around(x);
  if (majority && may_decide) {
    confirmed_ = true;
    if (is_own)
      settle(verdict::agrees, system_, *majority);
    else
      settle(verdict::differs, *majority, *majority);
  } else if (is_over && round_->is_final) {
    judge_without_majority(now);
  }
  if (!is_over)
    return;
  const auto is_well = state_ == startup::done && verdict_ == verdict::agrees
                       && std::chrono::abs(system_ - used_) < jump_min;
  auto next = now + config_.interval;
  if (!round_->is_final && !(majority && is_unanimous))
    next = now;
  else if (!is_well)
    next = std::max(now, round_->began + look_interval);
  round_at_ = std::min(round_at_, next);
  asks_widely_
    = has_jumped_ || !is_unanimous || !is_well || (!majority && !peers_.empty());
  round_.reset();
}

void comparison::judge_without_majority(time_point now) {
  const auto& samples = round_->samples;
  if (is_only_node_) {
    settle(verdict::agrees, system_, system_);
    return;
  }
  if (round_->asked_count == 0 && !too_old_.empty())
    state_ = startup::done; // No answer will come.
  const auto witness = std::ranges::find(samples, true, &sample::confirmed);
  if (!confirmed_ && witness != samples.end()) {
    confirmed_ = true;
    used_ = is_far(system_, witness->used) ? witness->used : system_;
  }
  if (confirmed_ || (first_answer_at_ && now >= *first_answer_at_ + startup_timeout))
    state_ = startup::done;
  // A majority may come in a moment, and would make this a false alarm.
  if (state_ == startup::waiting)
    return;
  const auto opponent = std::ranges::find_if(samples, [&](const sample& x) {
    const auto will_yield = confirmed_ && !x.confirmed;
    return !will_yield
           && std::chrono::abs(x.used - used_) > config_.offset_max + x.error_max;
  });
  reference_ = opponent != samples.end() ? opponent->used : used_;
  if (!is_far(system_, used_))
    verdict_ = opponent != samples.end() ? verdict::disputed : verdict::agrees;
  else if (verdict_ != verdict::differs)
    verdict_ = verdict::disputed;
}

void comparison::settle(verdict x, duration used, duration reference) {
  verdict_ = x;
  used_ = used;
  reference_ = reference;
  state_ = startup::done;
}

} // namespace troupe::clocks
