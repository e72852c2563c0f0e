#include "router/front/proxy/thread_io.hpp"

#include <chrono>

namespace troupe::router::front {

namespace {

constexpr auto group_sweep_interval = std::chrono::milliseconds{250};

} // namespace

proxy_thread::proxy_thread(
  const front::commons& commons, std::size_t number, random_source random,
  std::function<void()> tick)
    : commons_{commons}, loop_{*commons.host.loops.at(number)}, tick_{std::move(tick)},
      groups_{
        .context = loop_.sockets(),
        .clock = *commons.host.clock,
        .metrics = commons.metrics,
        .thread_count = commons.host.loops.size(),
        .probes = number == 0,
        .start_sweeping = [this] { sweep_later(); }},
      book_{
        commons.metrics, *commons.host.clock, commons.log.get(),
        [this] { groups_.needs_sweeps(); }},
      service_{
        book_,
        commons.resources,
        commons.trusted,
        commons.callbacks.call,
        *commons.host.clock,
        loop_,
        random},
      timer_{loop_.sockets()} {
  groups_.poller.charge_to(commons.host.account);
  service_.certificates = commons.callbacks.certificates;
  service_.use(commons.callbacks.gates);
  service_.use(commons.config);
}

const front::plan& proxy_thread::follow() {
  if (const auto version = commons_.plan.version(); version != version_) {
    version_ = version;
    switch_to(
      std::make_shared<front::plan>(groups_, *commons_.plan.get(), service_.plan.get()));
    groups_.needs_sweeps();
  }
  return *service_.plan;
}

/// Groups that `next` does not have finish their requests.
void proxy_thread::switch_to(std::shared_ptr<const front::plan> next) {
  const auto former = std::exchange(service_.plan, std::move(next));
  if (!former)
    return;
  for (const auto& [_, group] : former->groups())
    if (!service_.plan || !service_.plan->uses(group)) {
      group->retire();
      retired_.push_back(group);
    }
}

void proxy_thread::sweep_later() {
  groups_.is_sweeping = true;
  if (closed_)
    return;
  timer_.expires_after(group_sweep_interval);
  timer_.async_wait([this](boost::system::error_code cancelled) {
    // Cancelling does not stop a timer that has expired already.
    if (!cancelled && !closed_)
      sweep();
  });
}

void proxy_thread::sweep() {
  groups_.is_sweeping = false;
  if (groups_.probes)
    tick_();
  // A copy, because the end of a request may begin another, which switches the plan.
  auto all = retired_;
  for (const auto& [_, group] : follow().groups())
    all.push_back(group);
  auto has_deadlines = false;
  for (const auto& group : all)
    has_deadlines = group->sweep() || has_deadlines;
  all.clear();
  // No function of the group is running here.
  std::erase_if(retired_, [](const auto& x) { return x.use_count() == 1; });
  book_.write_log();
  if (groups_.probes || has_deadlines || !retired_.empty())
    groups_.needs_sweeps();
}

void proxy_thread::close() {
  closed_ = true;
  timer_.cancel();
  service_.close();
  switch_to(nullptr);
  for (const auto& x : retired_)
    x->close();
  groups_.poller.close();
  book_.write_log();
}

} // namespace troupe::router::front
