#include "actors/engine/asio_loop.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/posix_thread.hpp"
#include "actors/engine/asio_watchdog.hpp"
#include "actors/engine/home.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/engine/turn_end.hpp"

#include <algorithm>
#include <future>
#include <iterator>
#include <utility>

#include <boost/asio/post.hpp>
#include <caf/logger.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::actors {

namespace {

using std::chrono::steady_clock;

// How long actors may keep the sockets waiting, and the sockets the actors. More saves
// system calls.
constexpr auto share_of_turn = std::chrono::milliseconds{2};

// How often the thread of a guest looks whether the host is held up. It takes the host over
// when two looks find the same turn. So a message to the app can delay the node by twice this.
constexpr auto watch_interval = std::chrono::milliseconds{1};

// After a turn that took longer than `short_visit`, the next turns of that loop are not for
// the host.
constexpr auto short_visit = std::chrono::microseconds{200};
constexpr auto wakes_after_long_visit = 100;

// Messages that an actor may handle before the next actor runs.
constexpr auto messages_a_job = std::size_t{50};

thread_local event_loop* loop_of_thread = nullptr;

const char* name_of(const caf::resumable& job) {
  if (job.subtype() != caf::resumable::scheduled_actor)
    return "unknown";
  return static_cast<const caf::scheduled_actor&>(job).name();
}

event_loop::task sending(caf::strong_actor_ptr receiver, caf::message content) {
  return [receiver = std::move(receiver), content = std::move(content)]() mutable {
    receiver->enqueue(
      caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(content)),
      nullptr);
  };
}

} // namespace

event_loop::event_loop(event_loop* of_node, bool is_for_data)
    : of_node_{of_node != nullptr ? *of_node : *this}, host_{
                                                         is_for_data ? nullptr
                                                                     : of_node} {
  count_as_awake();
}

event_loop* event_loop::current() { return loop_of_thread; }

boost::asio::io_context& event_loop::sockets() {
  TROUPE_ASSERT(host_ == nullptr);
  return sockets_;
}

// -- what others ask for

template <class Put>
void event_loop::notify(Put put) {
  auto lock = std::unique_lock{mutex_};
  put();
  has_mail_ = true;
  if (runner_ != runner::nobody)
    return;
  count_as_awake();
  runner_ = claim_host() ? runner::host_next : runner::thread;
  if (runner_ == runner::host_next && is_watching_)
    return;
  lock.unlock();
  if (host_ != nullptr)
    woken_.notify_one();
  else
    boost::asio::post(sockets_, [] {});
}

// Held mail is in the inbox already. So mail from other threads takes it along, and cannot
// overtake it.
template <class Put>
void event_loop::send(Put put) {
  const auto* sender = current();
  if (
    host_ != nullptr || sender == nullptr || sender->host_ != nullptr
    || &sender->of_node_ != &of_node_)
    return notify(put);
  {
    const auto lock = std::lock_guard{mutex_};
    put();
  }
  const auto lock = std::lock_guard{of_node_.wave_mutex_};
  of_node_.wave_.hold_mail_of(this);
}

void event_loop::post(task what) {
  if (current() == this)
    soon_.push_back(std::move(what));
  else
    send([&] { new_tasks_.push_back(std::move(what)); });
}

void event_loop::at_turn_end(task what) {
  if (current() == this)
    at_turn_end_.push_back(std::move(what));
  else
    post(std::move(what));
}

void event_loop::after_wave(task what) {
  TROUPE_ASSERT(current() == this);
  if (!is_in_wave_)
    return at_turn_end(std::move(what));
  auto later
    = task{[this, what = std::move(what)]() mutable { at_turn_end(std::move(what)); }};
  send([&] { new_tasks_.push_back(std::move(later)); });
}

void event_loop::when_idle(task what, steady_clock::duration timeout) {
  TROUPE_ASSERT(current() == this && this == &of_node_);
  when_idle_.push_back(std::move(what));
  idle_due_ = std::min(idle_due_, steady_clock::now() + timeout);
}

// A cancelled operation of a socket or timer ends with a call of its handler. Asio queues
// these calls before the first function that is posted here. What the handlers ask for
// runs in the next turn, and the second function after that.
void event_loop::run_and_settle(const task& what) {
  TROUPE_ASSERT(current() != this);
  auto settled = std::promise<void>{};
  const auto behind_handlers
    = [this](auto next) { boost::asio::post(sockets_, std::move(next)); };
  post([&] {
    what();
    behind_handlers(
      [&] { post([&] { behind_handlers([&] { settled.set_value(); }); }); });
  });
  notify([] {}); // A data loop that waits here could not release its mail.
  settled.get_future().wait();
}

void event_loop::run(caf::resumable* job) {
  if (current() == this)
    jobs_.push_back(job);
  else
    send([&] { new_jobs_.push_back(job); });
}

void event_loop::look_at_timers() {
  if (current() != this)
    notify([] {});
}

void event_loop::exec_later(caf::resumable* job) { system().scheduler().enqueue(job); }

void event_loop::serve(caf::actor_system& system, timers fire) {
  run_and_settle([&] {
    system_ = &system;
    fire_timers_ = std::move(fire);
  });
}

void event_loop::release() {
  run_and_settle([this] {
    take_inbox();
    while (!jobs_.empty())
      run_next_job(steady_clock::now());
    when_idle_.clear(); // These functions may hold actors.
    system_ = nullptr;
    fire_timers_ = nullptr;
    // Whoever spawns an actor keeps CAF's logger for its thread, and the actor system waits
    // until nobody has the logger.
    caf::logger::set_current_actor_system(nullptr);
  });
}

// -- the thread

event_loop* event_loop::run_turns() {
  loop_of_thread = this;
  while (!ended_) {
    run_what_is_ready();
    const auto next_timer
      = fire_timers_ ? fire_timers_() : steady_clock::time_point::max();
    leave_wave();
    auto* next = this;
    if (guest_ != nullptr)
      next = run_guest();
    else if (host_ != nullptr)
      next = handle_sockets() || has_work() ? this : rest();
    else
      end_data_turn(std::min(next_timer, of_node_.wave_.mail_due()));
    if (next != this)
      return next;
  }
  return nullptr;
}

void event_loop::end_data_turn(steady_clock::time_point next_timer) {
  // To find out that the sockets are idle takes one more system call.
  if (!has_work() && !when_idle_.empty()) {
    if (handle_sockets() || has_mail_) {
      is_calm_ = false;
      return;
    }
    if (are_others_asleep())
      return end_wait_for_idle();
  }
  const auto rests = !has_work();
  const auto had_events = rests && sleep_until(std::min(next_timer, idle_due_))
                            ? handle_known_events()
                            : handle_sockets();
  is_calm_ = rests && !had_events;
}

void event_loop::end() {
  post([this] { ended_ = true; });
}

void event_loop::run_what_is_ready() {
  // Whoever spawns an actor keeps CAF's logger for its thread. CAF then takes a lock and searches
  // a table twice for each run of an actor, to tell the logger which one it is.
  caf::logger::set_current_actor_system(nullptr);
  auto now = steady_clock::now();
  const auto end = now + share_of_turn;
  const auto run_tasks = [&](std::vector<task>& list) {
    run_all(list);
    now = steady_clock::now();
  };
  if (now >= idle_due_)
    end_wait_for_idle();
  for (auto first = true;;) {
    release_mail_if_due(now);
    take_inbox();
    if (!soon_.empty())
      run_tasks(soon_);
    else if (!jobs_.empty() && (std::exchange(first, false) || now < end))
      now = run_next_job(now);
    else if (!at_turn_end_.empty())
      run_tasks(at_turn_end_);
    else
      return;
  }
}

// A function may add others, which run after all of this list.
void event_loop::run_all(std::vector<task>& list) {
  running_.swap(list);
  for (auto& x : running_) {
    node_clock::forget_recent();
    x();
    if (of_node_.wave_.mail_due() != steady_clock::time_point::max())
      release_mail_if_due(steady_clock::now());
  }
  running_.clear();
}

steady_clock::time_point event_loop::run_next_job(steady_clock::time_point begin) {
  auto* job = jobs_.front();
  jobs_.pop_front();
  if (system_ == nullptr) { // The actor system has stopped.
    caf::scheduler::abstract_coordinator::cleanup_and_release(job);
    return begin;
  }
  run_number_.store(run_number_ + 1, std::memory_order_relaxed);
  const auto* name = name_of(*job);
  running_actor_.store(name, std::memory_order_relaxed);
  node_clock::forget_recent();
  const auto result = job->resume(this, messages_a_job);
  running_actor_.store(nullptr, std::memory_order_relaxed);
  if (result == caf::resumable::resume_later)
    jobs_.push_back(job);
  else
    caf::intrusive_ptr_release(job);
  const auto end = steady_clock::now();
  if (end - begin >= long_run_min_.load(std::memory_order_relaxed)) {
    const auto lock = std::lock_guard{mutex_};
    long_run_ = {run_number_, name};
  }
  return end;
}

event_loop::activity event_loop::take_long_run(steady_clock::duration length) {
  long_run_min_ = length;
  const auto lock = std::lock_guard{mutex_};
  return std::exchange(long_run_, {});
}

void event_loop::take_inbox() {
  if (!has_mail_)
    return;
  const auto lock = std::lock_guard{mutex_};
  has_mail_ = false;
  jobs_.insert(jobs_.end(), new_jobs_.begin(), new_jobs_.end());
  new_jobs_.clear();
  std::ranges::move(new_tasks_, std::back_inserter(soon_));
  new_tasks_.clear();
}

bool event_loop::has_work() const {
  return ended_ || !jobs_.empty() || !soon_.empty() || !at_turn_end_.empty();
}

/// Asks the system for events, once. Returns whether there was anything to do.
bool event_loop::handle_sockets() {
  node_clock::forget_recent();
  if (sockets_.poll_one() == 0)
    return false;
  handle_known_events();
  return true;
}

/// Handles the rest of what the system has reported. Returns whether there was any.
bool event_loop::handle_known_events() {
  if (!handlers_.has_ready_handler())
    return false;
  const auto end = steady_clock::now() + share_of_turn;
  do {
    node_clock::forget_recent();
    sockets_.poll_one();
  } while (handlers_.has_ready_handler() && steady_clock::now() < end);
  return true;
}

// Handles the first event. Returns false if the thread has not slept, because there is mail or
// a timer is due.
// Whoever puts something into the inbox does it under the lock. So it either comes before
// the check, or finds the thread asleep.
bool event_loop::sleep_until(steady_clock::time_point due) {
  if (due <= steady_clock::now()) // Asio would return without asking for events.
    return false;
  {
    const auto lock = std::lock_guard{mutex_};
    if (has_mail_)
      return false;
    runner_ = runner::nobody;
  }
  count_as_asleep();
  node_clock::forget_recent();
  if (due == steady_clock::time_point::max())
    sockets_.run_one();
  else
    sockets_.run_one_until(due);
  const auto lock = std::lock_guard{mutex_};
  if (std::exchange(runner_, runner::thread) == runner::nobody)
    count_as_awake();
  return true;
}

// -- waves

// Held mail needs no timer: each data loop checks the deadline `mail_due` between its jobs, and
// never sleeps past it. So the sender itself releases the mail if no other loop does.

void event_loop::leave_wave() {
  auto was_in_wave = false;
  if (is_in_wave_) {
    const auto lock = std::lock_guard{of_node_.wave_mutex_};
    is_in_wave_ = false;
    was_in_wave = of_node_.wave_.leave(this);
  }
  if (of_node_.wave_.mail_due() != steady_clock::time_point::max())
    release_mail_if_due(steady_clock::now(), was_in_wave);
}

// A loop that is awake does not join the wave, because its turns may be long. The exception is
// the one that has ended the previous wave, which would be asleep a moment later.
void event_loop::release_mail_if_due(steady_clock::time_point now, bool was_in_wave) {
  auto& present = of_node_.wave_;
  if (host_ != nullptr || now < present.mail_due())
    return;
  auto lock = std::unique_lock{of_node_.wave_mutex_};
  if (now < present.mail_due())
    return;
  auto members = present.take_receivers();
  std::erase_if(members, [](event_loop* x) { return !x->announce_held_mail(); });
  if (was_in_wave && has_mail_ && !members.empty()) {
    members.push_back(this);
    is_in_wave_ = true;
  }
  present.begin(members, now);
  lock.unlock(); // A thread that wakes may take this one's core.
  for (auto* x : members)
    if (x != this)
      boost::asio::post(x->sockets_, [] {});
}

/// Returns whether the loop joins the next wave. Then the caller must wake its thread.
bool event_loop::announce_held_mail() {
  const auto lock = std::lock_guard{mutex_};
  if (new_jobs_.empty() && new_tasks_.empty())
    return false;
  has_mail_ = true;
  if (std::exchange(runner_, runner::thread) != runner::nobody)
    return false;
  count_as_awake();
  is_in_wave_ = true;
  return true;
}

// -- idle data loops

void event_loop::count_as_awake() {
  if (host_ == nullptr && this != &of_node_)
    ++of_node_.awake_count_;
}

void event_loop::count_as_asleep() {
  if (
    this != &of_node_ && --of_node_.awake_count_ == 0
    && of_node_.awaits_idle_.exchange(false))
    of_node_.notify([] {});
}

/// If not, the last one that falls asleep wakes this loop.
bool event_loop::are_others_asleep() {
  awaits_idle_ = true;
  return awake_count_ == 0;
}

void event_loop::end_wait_for_idle() {
  awaits_idle_ = false;
  idle_due_ = steady_clock::time_point::max();
  std::ranges::move(when_idle_, std::back_inserter(at_turn_end_));
  when_idle_.clear();
}

// -- hosts and guests

// While a loop with a host has nothing to do, `runner_` is `nobody`. A message changes it to
// `thread`, which wakes the loop's own thread. If the host has time, it becomes `host_next`
// instead, then `host` during the turn, and `nobody` again. The loop's own thread sleeps
// then, but checks regularly that the host is not held up.

/// Asks the host to run the next turn of this loop. Returns false if its own thread must do
/// so. Call it under the lock.
bool event_loop::claim_host() {
  if (
    host_ == nullptr || current() != host_ || host_->system_ == nullptr
    || host_->guest_ != nullptr || !host_->is_calm_.value_or(true))
    return false;
  if (wakes_until_visit_ > 0) {
    --wakes_until_visit_;
    return false;
  }
  host_->guest_ = this;
  return true;
}

/// The thread of a loop with a host sleeps here. Returns the loop that it runs next.
event_loop* event_loop::rest() {
  auto lock = std::unique_lock{mutex_};
  if (has_mail_)
    return this;
  runner_ = runner::nobody;
  auto* next = static_cast<event_loop*>(nullptr);
  while (next == nullptr) {
    const auto count = visit_count_;
    is_watching_ = false;
    woken_.wait(lock, [&] { return runner_ != runner::nobody || visit_count_ != count; });
    is_watching_ = true;
    next = watch_host(lock);
  }
  return next;
}

/// Returns null when there are no more visits; otherwise the loop that this thread runs
/// next.
event_loop* event_loop::watch_host(std::unique_lock<std::mutex>& lock) {
  for (;;) {
    const auto before = runner_;
    const auto count = visit_count_;
    if (woken_.wait_for(
          lock, watch_interval, [this] { return runner_ == runner::thread; }))
      return this;
    if (visit_count_ != count)
      continue;
    if (runner_ == runner::nobody)
      return nullptr;
    if (before != runner::nobody)
      return take_over();
  }
}

/// The host has not come for long, or has not left. Returns what the sleeping thread runs
/// from now on.
event_loop* event_loop::take_over() {
  wakes_until_visit_ = wakes_after_long_visit;
  auto* result = runner_ == runner::host ? host_ : this;
  runner_ = runner::thread;
  return result;
}

/// Runs a turn of the guest, unless this loop has work itself. Returns the loop that this
/// thread runs next.
event_loop* event_loop::run_guest() {
  auto& guest = *std::exchange(guest_, nullptr);
  const auto is_calm = is_calm_ ? *is_calm_ : !handle_sockets();
  is_calm_.reset(); // Look at the sockets again before the next visit.
  if (!guest.begin_visit(is_calm && !has_work()))
    return this;
  // From here on, another thread may run this loop.
  const auto begin = steady_clock::now();
  loop_of_thread = &guest;
  guest.run_what_is_ready();
  const auto has_more = guest.handle_sockets() || guest.has_work();
  const auto was_long = steady_clock::now() - begin > short_visit;
  loop_of_thread = this;
  return guest.end_visit(has_more, was_long) ? this : &guest;
}

/// Returns whether the host runs the loop now. Otherwise its thread does.
bool event_loop::begin_visit(bool is_wanted) {
  const auto lock = std::lock_guard{mutex_};
  if (runner_ != runner::host_next)
    return false; // The host was late.
  runner_ = is_wanted ? runner::host : runner::thread;
  if (is_wanted)
    ++visit_count_;
  else
    woken_.notify_one();
  return is_wanted;
}

/// Returns false if the thread of this loop runs the host now.
bool event_loop::end_visit(bool has_more, bool was_long) {
  const auto lock = std::lock_guard{mutex_};
  if (runner_ != runner::host)
    return false;
  ++visit_count_;
  if (was_long)
    wakes_until_visit_ = wakes_after_long_visit;
  const auto must_go_on = has_more || has_mail_;
  runner_ = must_go_on ? runner::thread : runner::nobody;
  if (must_go_on)
    woken_.notify_one();
  return true;
}

// -- all loops

event_loops::event_loops(std::size_t count, std::size_t data_count)
    : data_count_{data_count} {
  TROUPE_ASSERT(count > 0 && data_count > 0 && (data_count == 1 || data_count < count));
  for (std::size_t i = 0; i < count; ++i)
    all_.push_back(
      std::make_unique<event_loop>(i == 0 ? nullptr : &of_node(), i < data_count));
  for (std::size_t i = 0; i < count; ++i) {
    add_probed_loop(*all_[i], i >= data_count);
    // The threads of the node and of the app swap their loops, so they share a name.
    const auto* name = i > 0 && i < data_count ? "troupe-data" : "troupe-loop";
    threads_.emplace_back([name, first = all_[i].get()] {
      begin_thread(name);
      for (auto* next = first; next != nullptr;)
        next = next->run_turns();
    });
  }
}

event_loops::~event_loops() {
  TROUPE_ASSERT(event_loop::current() == nullptr);
  for (const auto& loop : all_) {
    remove_probed_loop(*loop);
    loop->end();
  }
  for (auto& thread : threads_)
    thread.join();
}

event_loop& event_loops::next_of_app() {
  if (all_.size() == 1)
    return of_node();
  return *all_[data_count_ + next_of_app_++ % (all_.size() - data_count_)];
}

caf::execution_unit* home_for_app(event_loops* loops) {
  return loops != nullptr ? &loops->next_of_app() : nullptr;
}

caf::execution_unit* home_for_data(const event_loops* loops, std::size_t number) {
  return loops != nullptr ? &loops->of_data(number) : nullptr;
}

void send_at_turn_end(caf::strong_actor_ptr receiver, caf::message content) {
  auto send = sending(std::move(receiver), std::move(content));
  if (auto* loop = event_loop::current())
    loop->at_turn_end(std::move(send));
  else
    send();
}

void send_after_wave(caf::strong_actor_ptr receiver, caf::message content) {
  auto send = sending(std::move(receiver), std::move(content));
  if (auto* loop = event_loop::current())
    loop->after_wave(std::move(send));
  else
    send();
}

void send_when_idle(
  caf::strong_actor_ptr receiver, caf::message content, duration timeout) {
  auto send = sending(std::move(receiver), std::move(content));
  if (auto* loop = event_loop::current())
    loop->when_idle(std::move(send), timeout);
  else
    send();
}

} // namespace troupe::actors
