#include "apps/ledger/services.hpp"

#include "actors/parts/parts.pb.h"
#include "actors/parts/rpc.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/ledger/entries.hpp"
#include "router/calls/config.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <ledger.troupe.h>
#include <troupe/future.hpp>
#include <troupe/schedule.hpp>

namespace troupe::ledger {

namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

// Covers the time between two readings of the clocks.
constexpr auto earliness_max = 50ms;

constexpr auto run_deadline = 2s;
constexpr auto desk_deadline = 2s;
constexpr auto few_calls = 10U;
constexpr auto padding_bytes = std::size_t{100};

/// What the services of one node get.
struct node_tools {
  std::shared_ptr<witness> seen;
  parts::environment* part = nullptr;
  std::shared_ptr<const void> watched_clock;
};

std::string row_name(int number) { return fmt::format("{:05}", number); }

Entry with_due_time(Entry x, wall_point now) {
  x.set_due_ms(static_cast<std::int64_t>(storage::to_wall_ms(now)) + x.delay_ms());
  return x;
}

failure wrong_clock() { return fail(code::busy, "the clock of this node is ahead"); }

class book final : public v1::Book {
public:
  explicit book(const node_tools& with) : seen_{*with.seen} {}

private:
  result<Place> Note(const Entry& x) override { return Enter(x); }
  result<Place> Post(const Entry& x) override { return Enter(x); }
  result<Place> Hear(const Entry& x) override { return Enter(x); }

  result<Place> Enter(const Entry& x) override {
    if (const auto why = obstacle(x))
      co_return *why;
    const auto count = volume_->ids_size();
    if (x.reads_row()) {
      const auto row = co_await rows_.get(row_name(std::max(count, 1)));
      // It is stored, because a run on an outdated state may see this, but cannot commit.
      if ((row ? row->id() : 0) != place_in(*volume_, count).id())
        volume_.change().set_flaw(fmt::format("entry {} has read a wrong row", x.id()));
    }
    if (seen_.is_ahead(wall())) // Its timers would not be due within the run.
      co_return wrong_clock();
    append(x);
    for (const auto& each : x.sends())
      send(each);
    if (x.erases())
      archive_and_erase();
    if (const auto why = trouble_of(x))
      co_return *why;
    auto place = place_in(*volume_, count + 1);
    place.set_padding(std::string(x.id() % 3 == 0 ? padding_bytes : 0, '.'));
    co_return place;
  }

  result<Volume> Read(const Entry& x) override {
    auto reply = *volume_;
    if (x.reads_row()) {
      auto cursor = std::string{};
      do {
        const auto page = co_await rows_.list({}, cursor);
        for (const auto& row : page.items)
          reply.add_row_ids(row.value.id());
        cursor = page.next;
      } while (!cursor.empty());
    }
    co_return reply;
  }

  result<Place> Keep(const Volume& x) override {
    seen_.ran(0);
    *volume_.change().add_erased() = x;
    return Place{};
  }

  result<Place> Tick(const Entry& x) override {
    seen_.ticked(x.id());
    auto& run = *volume_.change().add_runs();
    run.set_id(x.id());
    run.set_job_run(attached().at("job-run"));
    run.set_is_after_faults(seen_.have_faults_ended);
    if (const auto why = trouble_of(x))
      return *why;
    return Place{};
  }

  [[nodiscard]] wall_point wall() const { return wall_point{now().time_since_epoch()}; }

  std::optional<failure> obstacle(const Entry& x) {
    seen_.read_clocks();
    // The replies to calls expire by the wall clock, so a second run would be legal.
    if (
      (x.way() == Entry::CALL || x.way() == Entry::KEYED_CALL)
      && seen_.may_have_expired(x.id()))
      return fail(code::deadline_exceeded, "the first reply may have expired");
    seen_.ran(x.id());
    const auto early
      = wall_point{milliseconds{x.due_ms()}} - seen_.latest_time_for(x.id());
    if (early > earliness_max)
      seen_.violation = fmt::format(
        "timers: entry {} runs {} ms before it is due by any clock", x.id(),
        to_milliseconds(early));
    return std::nullopt;
  }

  [[nodiscard]] std::optional<failure> trouble_of(const Entry& x) const {
    const auto is_over
      = x.trouble_until_ms() != 0
        && (seen_.have_faults_ended || seen_.now() >= milliseconds{x.trouble_until_ms()});
    if (x.trouble() == Entry::NONE || is_over)
      return std::nullopt;
    if (x.trouble() == Entry::THROWS)
      throw std::runtime_error{"the entry asks for an exception"};
    return fail(
      x.trouble() == Entry::BUSY ? code::busy : refusal_code, "the entry asks for this");
  }

  void append(const Entry& x) {
    volume_.change().add_ids(x.id());
    auto row = v1::Row{};
    row.set_id(x.id());
    rows_.put(row_name(volume_->ids_size()), row);
    if (volume_->ids_size() > kept_row_count)
      rows_.erase(row_name(volume_->ids_size() - kept_row_count));
  }

  void archive_and_erase() {
    auto kept = *volume_;
    kept.set_book(archive_name);
    kept.set_erased_book(key());
    later(books_.Keep(kept));
    erase();
  }

  void send(const Entry& x) {
    const auto delay = milliseconds{x.delay_ms()};
    if (x.way() >= Entry::TIMER && x.way() != Entry::CANCEL && delay != endless_delay)
      seen_.planned(x.id(), delay);
    switch (x.way()) {
      case Entry::EVENT:
        return publish(x);
      case Entry::TO_DESK:
        return later(desk_.Receive(x));
      case Entry::CANCEL:
        return cancel_timer(x.name());
      case Entry::TIMER:
        if (x.name().empty())
          return enter_later(with_due_time(x, wall()), in(delay));
        return enter_later(with_due_time(x, wall()), in(delay), x.name());
      case Entry::JOB:
        schedule(*this, x.name(), in(delay), &client::Enter, with_due_time(x, wall()));
        return;
      case Entry::RECURRING_JOB:
        schedule(
          *this, x.name(), every(delay), &client::Tick, x, {.deadline = run_deadline});
        return;
      case Entry::UNSCHEDULE:
        unschedule(*this, x.name());
        return;
      default:
        return enter_later(x);
    }
  }

  template <class... Options>
  void enter_later(const Entry& x, const Options&... options) {
    auto call = x.is_idempotent() ? books_.Note(x) : books_.Enter(x);
    if (x.has_on_failure())
      later(std::move(call), options..., on_failure(books_.Enter(x.on_failure())));
    else
      later(std::move(call), options...);
  }

  witness& seen_;
  state<Volume> volume_{*this};
  rows<v1::Row> rows_{*this, "entry"};
  v1::Book::client books_{*this};
  v1::Desk::client desk_{*this};
};

class desk final : public v1::Desk {
public:
  explicit desk(node_tools with) : with_{std::move(with)} {}

private:
  // As the HTTP port does for a request with an Idempotency-Key.
  result<Place> EnterWithKey(const Entry& x) override {
    auto place = future<Place>{*this};
    const auto answered = [to = place.promise()](const router::external_answer& answer) {
      if (auto reply = Place{}; !answer.why && reply.ParseFromString(answer.content))
        to.deliver(std::move(reply));
      else
        to.deliver(apps::to_failure(answer.why));
    };
    auto asked = router::call_request{
      .method = x.is_idempotent() ? "Note" : "Enter",
      .content = x.SerializeAsString(),
      .deadline = desk_deadline};
    caf::anon_send(
      with_.part->get<router::external_calls_actor>(),
      router::external_request{
        {.service = v1::Book::methods().service,
         .request = std::move(asked),
         .key = std::to_string(x.id())},
        answered});
    const auto got = co_await outcome_of(std::move(place));
    if (
      !got
      && got.why().code == code::internal) // Also if the actor of the calls has ended.
      co_return fail(code::link_lost, got.why().why);
    if (!got)
      co_return got.why();
    co_return *got;
  }

  result<Place> Schedule(const Entry& x) override {
    const auto wall = wall_point{now().time_since_epoch()};
    if (with_.seen->is_ahead(wall))
      co_return wrong_clock();
    const auto due = now() + milliseconds{x.delay_ms()};
    const auto entry = with_due_time(x, wall);
    with_.seen->planned(x.id(), milliseconds{x.delay_ms()});
    co_await schedule(*this, x.name(), at(due), &v1::Book::client::Enter, entry);
    co_return Place{};
  }

  result<Place> Receive(const Entry& x) override {
    with_.seen->ran(x.id());
    return Place{};
  }

  result<Place> RetryDeadLetters(const Entry& /*x*/) override {
    auto command = parts::v1::RunCommand{};
    command.set_name("outbox");
    command.add_arguments("retry");
    command.add_arguments("all");
    if (const auto admin = with_.part->names->find(parts::admin_name))
      caf::anon_send(
        caf::actor_cast<parts::admin_actor>(admin),
        parts::admin_request{
          parts::method_of(parts::v1::RunCommand::descriptor()),
          command.SerializeAsString(), desk_deadline});
    return Place{};
  }

  node_tools with_;
};

} // namespace

bool allows_few_calls(const apps::service_environment& node) {
  return node.config->of<router::call_config>().calls_max < few_calls;
}

service_adder services(std::shared_ptr<witness> seen) {
  return [seen = std::move(seen)](app& all, const apps::service_environment& node) {
    const auto with = node_tools{seen, node.part, seen->watch(node.context->clock)};
    seen->has_few_calls = allows_few_calls(node);
    all.serve<book>(with).serve<desk>(with);
    all.serve<book>(serve_options{.group = twin_group}, with);
  };
}

} // namespace troupe::ledger
