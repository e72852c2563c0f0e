#include "apps/ledger/load.hpp"

#include "actors/parts/parts.pb.h"
#include "actors/parts/rpc.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/ledger/audit.hpp"
#include "apps/ledger/entry_maker.hpp"
#include "apps/ledger/services.hpp"
#include "router/calls/call_errors.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <troupe/workload.hpp>

namespace troupe::ledger {

namespace {

using namespace std::chrono_literals;

// An attempt that began during the faults may take `outbox.deadline` (10 s), and the pause after it
// `outbox.retry_after_max` (30 s). The rest is for chains of timers.
constexpr auto progress_within = duration{50s};

// No method has run for so long, so the last one has committed.
constexpr auto quiet_after = duration{700ms};

constexpr auto watch_period = duration{20ms}; // A clock is wrong for at least 50 ms.
constexpr auto pause_max = duration{200ms};
constexpr auto open_calls_max = 24;
constexpr auto keyed_attempts_max = 5;

constexpr auto book_service = "troupe.ledger.v1.Book";
constexpr auto desk_service = "troupe.ledger.v1.Desk";

bool is_certain(const error& why) { return detail::is_refusal(apps::to_failure(why)); }

bool is_job_with_own_name(const Entry& x) {
  return x.way() == Entry::JOB && x.name().ends_with(fmt::format(" {}", x.id()));
}

class ledger_load final : public lab::workload {
public:
  ledger_load(lab::stage& on, witness& seen)
      : on_{on}, seen_{seen}, random_{on.random().fork()}, maker_{on}, audit_{seen} {}

  void start() override {
    watch();
    set_failback();
    send_some();
  }

  void await_progress(std::function<void()> done) override {
    stop();
    begin_wait(std::move(done));
  }

  void stop() override { seen_.have_faults_ended = true; }
  [[nodiscard]] bool idle() const override { return open_count_ == 0; }

  // Nodes may have restarted since the first look. And a retry is load, so it must wait until now.
  void check() override {
    needs_dead_letters_
      = on_.uses(features::messages) && !seen_.may_have_lost_dead_letters();
    begin_wait([this] { is_checked_ = true; });
    look();
  }

  [[nodiscard]] bool checked() const override { return is_checked_; }
  [[nodiscard]] bool failed() const override { return !seen_.violation.empty(); }
  [[nodiscard]] std::vector<std::string> violations() const override {
    return failed() ? std::vector{seen_.violation} : std::vector<std::string>{};
  }
  [[nodiscard]] std::uint64_t acked_count() const override { return acked_count_; }

private:
  void note_violation(std::string x) {
    if (!failed())
      seen_.violation = std::move(x);
  }

  template <class Reply>
  void call(
    const std::string& service, const char* method, const Entry& x,
    std::function<void(const expected<Reply>&)> done) {
    ++open_count_;
    // Long calls outlive a failover, so that their nodes repeat them.
    const auto deadline = random_.chance(0.3) ? 300ms : 5'000ms;
    const auto what = fmt::format("{}.{} {} {}", service, method, x.book(), x.id());
    on_.note("call", what);
    on_.call(
      service,
      {.method = method,
       .content = x.SerializeAsString(),
       .idempotent = std::is_same_v<Reply, Volume>,
       .deadline = deadline},
      [this, what, done = std::move(done)](const expected<router::call_answer>& answer) {
        --open_count_;
        on_.note("answer", answer ? what : what + ": " + render(answer.error()));
        if (auto reply = Reply{}; !answer)
          done(answer.error());
        else if (reply.ParseFromString(answer->content))
          done(reply);
        else
          note_violation("entities: a reply has another type: " + what);
      });
  }

  std::string any_group() {
    return random_.chance(0.25) ? fmt::format("{}/{}", twin_group, book_service)
                                : book_service;
  }

  // -- while faults strike

  // The faults may have let nothing through. Then calls go on until one is acknowledged.
  [[nodiscard]] bool is_sending() const {
    return !seen_.have_faults_ended || acked_count_ == 0;
  }

  void send_some() {
    if (!is_sending())
      return;
    for (auto count = random_.chance(0.25) ? 4 : 1;
         count > 0 && open_count_ < open_calls_max; --count)
      send_one();
    on_.after(random_.between(duration{1ms}, pause_max), [this] { send_some(); });
  }

  void send_one() {
    if (random_.chance(on_.uses(features::entities) ? 0.35 : 0.15))
      return read(maker_.any_book(), random_.chance(0.4), [](const auto&) {});
    if (on_.uses(features::messages) && random_.chance(0.03))
      return retry_dead_letters();
    if (audit_.has_seen_event())
      maker_.note_subscription();
    const auto& x = audit_.add(maker_.next());
    on_.note("entry", x.ShortDebugString());
    // An erasure may take several writes, and the other group must not see it half done.
    for (auto count = x.erases() ? 4 : 0; count > 0; --count)
      on_.after(random_.between(duration{}, duration{100ms}), [this, &x] {
        if (is_sending())
          read(x.book(), true, [](const auto&) {});
      });
    if (x.way() == Entry::DESK_JOB)
      schedule(x);
    else if (x.may_be_stored())
      post(x);
    else if (x.way() == Entry::CALL)
      enter(x);
    else
      for (auto count = random_.chance(0.2) ? 2 : 1; count > 0; --count)
        enter_with_key(x, audit_.newest(x.book()), 1);
  }

  void enter(const Entry& x) {
    call<Place>(
      any_group(), "Enter", x,
      [this, &x, before = audit_.newest(x.book())](const auto& at) {
        if (at)
          entered(x, before, *at);
        else if (is_certain(at.error()))
          note_violation(audit_.refused(x));
      });
  }

  // Until this has succeeded, Post is a plain call.
  void set_failback() {
    auto command = parts::v1::RunCommand{};
    command.set_name("service");
    command.add_arguments("set");
    command.add_arguments(fmt::format("{}.Post", book_service));
    command.add_arguments("cluster=failback");
    on_.administer(
      parts::method_of(parts::v1::RunCommand::descriptor()), command.SerializeAsString(),
      [this](const expected<std::string>& reply) {
        on_.note("failback", reply ? "is set" : render(reply.error()));
        if (!reply && !seen_.have_faults_ended)
          on_.after(pause_max, [this] { set_failback(); });
      });
  }

  void post(const Entry& x) {
    call<Place>(
      book_service, "Post", x,
      [this, &x, before = audit_.newest(x.book())](const auto& at) {
        if (at && at->id() != 0) {
          entered(x, before, *at);
        } else if (at) {
          audit_.stored(x);
          stored_.push_back(x.id());
        }
      });
  }

  // Also an answered call is repeated, and must get the same answer.
  void enter_with_key(const Entry& x, const Place& before, int attempt) {
    call<Place>(
      desk_service, "EnterWithKey", x, [this, &x, before, attempt](const auto& at) {
        const auto is_refused = !at && router::code_name_of(at.error()) == refusal_code;
        if (at || !is_certain(at.error()))
          audit_.in_doubt(x);
        if (at)
          entered(x, before, *at);
        else if (is_refused)
          note_violation(audit_.refused(x));
        if (attempt < keyed_attempts_max && random_.chance(at || is_refused ? 0.3 : 0.9))
          on_.after(
            random_.between(duration{}, duration{1s}), [this, &x, before, attempt] {
              if (is_sending())
                enter_with_key(x, before, attempt + 1);
            });
      });
  }

  void entered(const Entry& x, const Place& before, const Place& at) {
    ++acked_count_;
    note_violation(audit_.entered(x, before, at));
    await_sends(x);
  }

  void schedule(const Entry& x) {
    call<Place>(desk_service, "Schedule", x, [this, &x](const auto& answer) {
      if (!answer)
        return;
      audit_.scheduled(x);
      awaited_.push_back(x.id());
      await_sends(x);
    });
  }

  void retry_dead_letters() {
    call<Place>(desk_service, "RetryDeadLetters", {}, [](const auto&) {});
  }

  void read(
    const std::string& book, bool with_rows,
    std::function<void(const expected<Volume>&)> done) {
    auto x = Entry{};
    x.set_book(book);
    x.set_reads_row(with_rows);
    call<Volume>(
      any_group(), "Read", x,
      [this, x, before = audit_.newest(book),
       done = std::move(done)](const auto& volume) {
        if (volume)
          note_violation(audit_.read(x, before, *volume));
        done(volume);
      });
  }

  /// Notes the messages and jobs that must follow from `x`, whatever other entries do.
  void await_sends(const Entry& x) {
    for (const auto& each : x.sends())
      if (each.way() == Entry::MESSAGE || is_job_with_own_name(each)) {
        awaited_.push_back(each.id());
        if (each.trouble() != Entry::REFUSES)
          await_sends(each);
      }
  }

  // -- after the faults

  void begin_wait(std::function<void()> done) {
    done_ = std::move(done);
    waiting_since_ = on_.now();
    looked_at_ = duration::min();
  }

  // Messages that fail together are retried together. If only a few calls are admitted, each pause
  // is followed by a few deliveries, so only the time without any is limited. Some rounds run no
  // method, because they deliver cancelled timers or changes of jobs.
  [[nodiscard]] duration limit() const {
    return seen_.has_few_calls
             ? std::max(waiting_since_, seen_.last_activity()) + 3 * progress_within
             : waiting_since_ + progress_within;
  }

  void watch() {
    seen_.read_clocks();
    if (done_ && idle() && !failed() && is_time_to_look())
      look();
    if (!is_checked_)
      on_.after(watch_period, [this] { watch(); });
  }

  // A read could wake stranded work. So the books are read only when the cluster has done something
  // by itself and has come to rest, and for a last time when the limit has passed.
  bool is_time_to_look() {
    const auto now = on_.now();
    if (now >= limit())
      return now >= looked_at_ + quiet_after;
    std::erase_if(awaited_, [this](auto id) { return seen_.has_run(id); });
    std::erase_if(stored_, [this](auto id) {
      return seen_.has_run(id) || seen_.has_had_wrong_clock();
    });
    if (!stored_.empty())
      return false;
    const auto last = std::max(seen_.last_activity(), waiting_since_);
    const auto must_repeat = needs_dead_letters_ || has_read_failed_;
    return awaited_.empty() && !is_sending() && (last >= looked_at_ || must_repeat)
           && now >= std::max(last, looked_at_) + quiet_after;
  }

  void look() {
    looked_at_ = on_.now();
    has_read_failed_ = false;
    on_.note("check", "begins");
    const auto state = std::make_shared<audit::final_state>(
      audit::final_state{.needs_dead_letters = needs_dead_letters_});
    auto books = maker_.books();
    books.emplace_back(archive_name);
    for (const auto& book : books)
      read(book, true, [this, state, book, count = books.size()](const auto& volume) {
        has_read_failed_ = has_read_failed_ || !volume;
        state->books[book] = volume ? *volume : Volume{};
        if (state->books.size() == count)
          end_look(
            has_read_failed_ ? "entities: a book cannot be read" : audit_.judge(*state));
      });
  }

  void end_look(const std::string& violation) {
    on_.note("finding", violation.empty() ? "none" : violation);
    if (violation.empty())
      std::exchange(done_, {})();
    else if (looked_at_ >= limit())
      note_violation(fmt::format(
        "{}, {} s after the faults have ended", violation,
        to_milliseconds(looked_at_ - waiting_since_) / 1'000));
    else if (needs_dead_letters_)
      retry_dead_letters();
  }

  lab::stage& on_;
  witness& seen_;
  random_source random_;
  entry_maker maker_;
  audit audit_;
  int open_count_ = 0;
  std::uint64_t acked_count_ = 0;

  std::vector<std::uint64_t> awaited_; // Entries that must run before the first look.
  std::vector<std::uint64_t> stored_;  // Likewise, unless they may have expired.
  std::function<void()> done_;         // Set while the books must become complete.
  duration waiting_since_{};
  duration looked_at_{};
  bool has_read_failed_ = false;
  bool needs_dead_letters_ = false;
  bool is_checked_ = false;
};

} // namespace

std::unique_ptr<lab::workload> make_load(lab::stage& on, witness& seen) {
  return std::make_unique<ledger_load>(on, seen);
}

} // namespace troupe::ledger
