#include "actors/base/text.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/listing/app_listings.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/data/messages.hpp"
#include "router/grpc/entities/chain_cursor.hpp"
#include "router/grpc/entities/effects_wire.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/entities/remote_turn.hpp"
#include "router/http/trace_parent.hpp"
#include "storage/model/record.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

// What gRPC servers accept by default.
constexpr auto turn_bytes_max = std::size_t{4} << 20U;

constexpr auto turn_runs_max = 32;
constexpr auto needed_rows_max = std::size_t{1'000};
constexpr auto turn_pages_max = 32;

// Limits by how much large rows can exceed `turn_bytes_max`.
constexpr auto rows_per_read = std::size_t{32};

// A smaller state is sent and parsed sooner than the worker has kept it.
constexpr auto kept_state_bytes_min = std::size_t{1} << 10U;

// The limits of a chain. In a slow one, turns would run that the activation has given up.
constexpr auto chain_length_max = std::size_t{128};
constexpr auto chain_requests_bytes_max = std::size_t{256} << 10U;
constexpr auto chain_time_max = duration{std::chrono::milliseconds{10}};

constexpr auto worker_tick = duration{std::chrono::milliseconds{50}};

void describe_origin(code_v1::Turn& to, const invocation& x, time_point now) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_of(x) - now);
  to.set_timeout_ms(
    static_cast<std::uint32_t>(std::clamp<std::int64_t>(left.count(), 1, INT32_MAX)));
  if (!x.trace.value().nil()) {
    const auto parent = trace_parent{x.trace.value(), 1, false};
    to.mutable_traceparent()->assign(parent.text());
  }
  to.set_caller(std::string{caller_of(x)});
  for (const auto& [name, value] : x.attachments)
    if (!name.starts_with(entity_mark))
      (*to.mutable_attachments())[name] = value;
  const auto found = failed_message_in(x.attachments);
  if (!found)
    return;
  const auto message = unwrapped_timer(*found).value_or(*found);
  auto& failed = *to.mutable_failed();
  failed.set_service(message.service);
  failed.set_method(message.method);
  failed.set_request(message.content);
  failed.mutable_failure()->set_code(found->failure->code);
  failed.mutable_failure()->set_message(found->failure->why);
}

/// Whether only the code of an app sends this status, and never a gRPC library or a proxy.
/// Source: gRPC, "Status codes and their use in gRPC".
bool is_refusal_by_code(const error& why) {
  const auto code = code_name_of(why);
  return why == ec::invalid_argument || why == ec::not_found || why == ec::already_exists
         || why == ec::wrong_state || code == "out_of_range";
}

/// An entity in C++ can name a row with any bytes, but servers cannot parse such a `string`.
bool is_sendable_name(std::string_view x) {
  while (!x.empty() && utf8_size(x) > 0)
    x.remove_prefix(utf8_size(x));
  return x.empty();
}

} // namespace

// The worker may hold a turn after the end of the service's actor, so its calls check `owner_`.
class remote_turns::remote_turn final : public outgoing_turn,
                                        public std::enable_shared_from_this<remote_turn> {
public:
  remote_turn(
    remote_turns& owner, entity_turn turn, const google::protobuf::Message& request)
      : owner_{owner.weak_from_this()}, with_{owner.with_}, turn_{std::move(turn)},
        record_{owner.methods_[turn_.method]},
        origin_{turn_.in.asked.at(turn_.id).request.origin},
        deadline_{deadline_of(*origin_)}, revision_{turn_.in.revision()} {
    if (!turn_.in.object)
      turn_.in.object = std::make_unique<chain_cursor>();
    loaded_.set_request(request.SerializeAsString());
  }

  void begin() {
    if (cursor().was_sent(*origin_, turn_.in))
      await_answer();
    else
      proceed();
  }

  std::shared_ptr<sent_chain> write(
    code_v1::Chain& result, const turn_token& first, bool may_chain,
    time_point now) override {
    const auto owner = owner_.lock();
    if (!owner)
      return nullptr;
    if (is_outdated()) {
      later([](remote_turn& self) { self.proceed(); });
      return nullptr;
    }
    const auto& in = turn_.in;
    auto chain = std::make_shared<sent_chain>();
    chain->first = first;
    chain->keeps_state = first.stream != 0 && in.state().size() >= kept_state_bytes_min;
    chain->calls.push_back(origin_);
    result.set_keep(chain->keeps_state);
    result.set_kept_state(cursor().kept_state(first.stream, in));
    has_sent_state_ = result.kept_state() == 0;
    const auto wall_ms
      = static_cast<std::int64_t>(storage::to_wall_ms(with_.context.clock->wall_time()));
    const auto add_turn
      = [&](const invocation& call, const entity_method& what) -> code_v1::Turn& {
      auto& x = *result.add_turns();
      x.set_service(name().service);
      x.set_method(what.name);
      x.set_key(name().key);
      x.set_now_ms(wall_ms);
      x.set_exists(in.exists());
      describe_origin(x, call, now);
      return x;
    };
    auto& own = add_turn(*origin_, method());
    own.MergeFrom(loaded_);
    if (has_sent_state_)
      own.set_state(in.state());
    auto bytes = in.state().size() + loaded_.ByteSizeLong();
    const auto bytes_max = std::min(bytes + chain_requests_bytes_max, turn_bytes_max / 2);
    for (const auto& id : in.upcoming(may_chain ? record_.chain_turns_max - 1 : 0, now)) {
      const auto& next = in.asked.at(id).request;
      if (next.method + 1 == with_.host.methods().size())
        break; // The host decides what a timer does.
      if (chain->calls.size() >= owner->methods_[next.method].chain_turns_max)
        break;
      auto& x = add_turn(*next.origin, with_.host.methods()[next.method]);
      next.content->SerializeToString(x.mutable_request());
      bytes += x.ByteSizeLong();
      if (bytes > bytes_max) {
        result.mutable_turns()->RemoveLast();
        break;
      }
      chain->calls.push_back(next.origin);
    }
    sent_at_ = now;
    cursor().sent(chain, in);
    await_answer();
    return chain;
  }

  void refuse(const error& why) override {
    later([why](remote_turn& self) {
      if (why == ec::busy)
        self.with_.runtime.report_overload(why);
      self.take_status(why);
    });
  }

private:
  [[nodiscard]] const entity_name& name() const { return turn_.in.name(); }
  [[nodiscard]] const entity_method& method() const {
    return with_.host.methods()[turn_.method];
  }
  [[nodiscard]] duration time_left() const { return deadline_ - with_.runtime.now(); }
  [[nodiscard]] chain_cursor& cursor() const {
    return static_cast<chain_cursor&>(*turn_.in.object);
  }

  /// The activation has dropped its state. It will ignore the result, and run the call again.
  [[nodiscard]] bool is_outdated() const { return turn_.in.revision() != revision_; }

  template <class Step>
  void later(Step what) {
    if (const auto owner = owner_.lock())
      owner->post(
        [self = shared_from_this(), what = std::move(what)]() mutable { what(*self); });
  }

  /// Reads the next thing that the code has asked for, or else sends the turn.
  void proceed() {
    if (is_outdated())
      return end(ec::busy, "has an outdated state");
    if (turn_bytes() > turn_bytes_max)
      return end(
        ec::too_large, runs_ == 0
                         ? "would get a state and a request of more than 4 MiB"
                         : "would get a turn of more than 4 MiB; ask for fewer rows");
    if (time_left() <= duration::zero())
      return end(ec::deadline_exceeded, "has no time left");
    if (!unread_rows_.empty())
      return read_rows();
    if (!unread_pages_.empty())
      return read_page();
    with_.worker->run(
      {.turn = shared_from_this(),
       .method = &record_.full_name,
       .call = origin_->id,
       .is_retry = origin_->attempt > 1,
       .wait = {
         deadline_, origin_->keyed && !origin_->from.empty(), record_.answer_time.value(),
         sent_at_ != time_point{} || runs_ > 0}});
  }

  /// At least the size of the turn with its state.
  [[nodiscard]] std::size_t turn_bytes() const {
    constexpr auto framing = std::size_t{16};
    auto result = turn_.in.state().size() + loaded_.ByteSizeLong() + name().key.size()
                  + record_.full_name.size() + origin_->from.size() + 8 * framing;
    for (const auto& [field, value] : origin_->attachments)
      result += field.size() + value.size() + framing;
    return result;
  }

  // -- the answer of the server

  void await_answer() {
    const auto chain = cursor().chain(); // The answer may end it.
    const auto index = cursor().index();
    if (index < chain->answer_count())
      return chain->await(index, [this](turn_answer x) { take_answer(std::move(x)); });
    chain->await(index, [self = shared_from_this()](turn_answer x) {
      self->later([answer = std::move(x)](remote_turn& to) mutable {
        to.take_answer(std::move(answer));
      });
    });
  }

  void take_answer(turn_answer x) {
    const auto is_first = cursor().index() == 0;
    if (is_first)
      record_.answer_time.add(with_.runtime.now() - sent_at_);
    if (!x) {
      cursor().drop_chain();
      take_status(x.error());
    } else if (*x) {
      ++runs_;
      take_effects(**x);
    } else if (is_first && has_sent_state_) {
      cursor().drop_chain();
      end(ec::deadline_exceeded, "has not begun in time");
    } else {
      cursor().skipped();
      proceed();
    }
  }

  void take_status(const error& why) {
    const auto text = sentence_of(why);
    const auto code = code_name_of(why);
    if (is_refusal_by_code(why))
      end(why);
    else if (why == ec::deadline_exceeded || time_left() <= duration::zero())
      end(ec::deadline_exceeded, "has not answered in time");
    else if (is_overload(why) || code == "resource_exhausted")
      end(ec::busy, "is refused: " + text);
    else if (why == ec::too_large)
      end(ec::too_large, "has returned too much: " + text);
    else if (is_temporary(code_of(why)))
      end(ec::unreachable, "has not answered, so the call has changed nothing: " + text);
    else if (code == "unimplemented") // Another server may have the code.
      end(
        ec::unreachable,
        fmt::format(
          "is not implemented; the server needs {}: {}", entity_code_path, text));
    else
      threw(fmt::format("has failed with {}: {}", code, text));
  }

  void take_effects(const std::string& bytes) {
    auto x = code_v1::Effects{};
    if (const auto why = read_effects(bytes, x))
      return reject(sentence_of(why));
    const auto needs_rows = !x.needs().empty() || !x.listings().empty();
    adapt_chains(needs_rows);
    if (needs_rows) {
      cursor().needed_rows();
      return take_needs(x);
    }
    if (x.has_failure()) {
      cursor().ran(revision_);
      return end(error_named(x.failure().code(), x.failure().message()));
    }
    if (x.erase())
      cursor().drop_chain();
    else
      cursor().ran(turn_.in.revision_if_run_succeeds());
    const auto reply = std::unique_ptr<google::protobuf::Message>{method().reply->New()};
    if (!reply->ParseFromString(x.reply()))
      return reject("the reply is no " + reply->GetTypeName());
    auto changes = changes_of(
      x, {with_.schema, with_.host.terms(), name().key, *origin_, turn_.in.timers(),
          with_.context.clock->wall_time()});
    if (!changes)
      return changes.error() == ec::malformed ? reject(sentence_of(changes.error()))
                                              : end(changes.error());
    with_.host.replied(turn_, *reply, std::move(*changes));
    finish();
  }

  // Turns behind one that needs rows are sent in vain.
  void adapt_chains(bool needs_rows) {
    const auto& chain = *cursor().chain();
    const auto count = cursor().index() + 1;
    auto& most = record_.chain_turns_max;
    if (chain.spread() > chain_time_max)
      most = std::max<std::size_t>(1, std::min(most, chain.calls.size() / 2));
    else if (needs_rows)
      most = std::min(most, 2 * count);
    else if (count == chain.calls.size() && count >= most)
      most = std::min(2 * most, chain_length_max);
  }

  void take_needs(const code_v1::Effects& x) {
    if (runs_ >= turn_runs_max)
      return reject(fmt::format(
        "they still ask for rows after {} runs; ask for more at once", runs_));
    if (loaded_.pages_size() + x.listings_size() > turn_pages_max)
      return reject(fmt::format("a turn can have at most {} listings", turn_pages_max));
    for (const auto& row : x.needs()) {
      if (needed_.insert(row).second)
        unread_rows_.push_back(row);
      if (needed_.size() > needed_rows_max)
        return reject(fmt::format("a turn can need at most {} rows", needed_rows_max));
    }
    unread_pages_.assign(x.listings().begin(), x.listings().end());
    if (unread_rows_.empty() && unread_pages_.empty())
      return reject(fmt::format(
        "they need the row {}, which the turn has; a row without a value does not exist",
        quoted_start(x.needs(0))));
    proceed();
  }

  // -- rows

  void read_rows() {
    auto keys = std::vector<std::string>{};
    auto unknown = std::vector<code_v1::Row*>{};
    for (std::size_t i = 0; i < rows_per_read && !unread_rows_.empty(); ++i) {
      auto& row = *loaded_.add_rows();
      row.set_name(std::move(unread_rows_.front()));
      unread_rows_.pop_front();
      const auto* unsaved = turn_.in.changed_row(row.name());
      if (unsaved == nullptr) {
        keys.push_back(row_key(name(), row.name()));
        unknown.push_back(&row);
      } else if (*unsaved) {
        row.set_value(**unsaved);
      }
    }
    if (keys.empty())
      return proceed();
    with_.runtime.read(
      fetch_request(turn_.in, std::move(keys), false, time_left()),
      [self = shared_from_this(), unknown](const expected<data_reply>& x) {
        if (!x)
          return self->end(x.error());
        auto rows = storage::decode_rows(x->reply);
        if (!rows)
          return self->end(rows.error());
        for (std::size_t i = 0; i < std::min(unknown.size(), rows->size()); ++i)
          if (auto& found = (*rows)[i])
            unknown[i]->set_value(std::move(found->bytes));
        self->proceed();
      });
  }

  void read_page() {
    const auto which = std::move(unread_pages_.front());
    unread_pages_.pop_front();
    auto listing = rows_listing(name(), {}, which.prefix());
    listing.rows.cursor = which.cursor();
    if (which.count() > 0)
      listing.rows.count_max = which.count();
    auto unsaved = std::map<std::string, std::optional<std::string>>{};
    turn_.in.add_changed_rows(unsaved);
    for (auto& [row, value] : unsaved)
      listing.rows.unsaved.emplace(row_key(name(), row), std::move(value));
    auto& runtime = with_.runtime;
    list_rows(
      std::move(listing.rows),
      {std::bind_front(&service_runtime::read, &runtime),
       [&runtime] { return runtime.now(); }, deadline_},
      [self = shared_from_this(),
       skipped = listing.skipped_bytes](expected<listed_page> found) {
        if (!found)
          return self->end(found.error());
        auto& page = *self->loaded_.add_pages();
        page.set_next(found->next);
        for (auto& x : found->rows) {
          auto& row = *page.add_rows();
          row.set_name(x.at.key.substr(skipped));
          if (!is_sendable_name(row.name()))
            return self->end(ec::wrong_state, "lists a row whose name is not UTF-8");
          row.set_value(std::move(x.value.bytes));
        }
        self->proceed();
      });
  }

  // -- the end

  [[nodiscard]] std::string sentence(const std::string& predicate) const {
    return fmt::format(
      "{} at {} {}", record_.full_name, with_.worker->address(), predicate);
  }

  void end(const error& why) {
    with_.host.failed(turn_.in, why);
    finish();
  }
  void end(ec code, const std::string& predicate) {
    end(fail(code, sentence(predicate)));
  }

  void threw(const std::string& predicate) {
    with_.host.threw(turn_.in, sentence(predicate));
    finish();
  }
  void reject(const std::string& why) {
    cursor().drop_chain();
    threw("has returned wrong effects: " + why);
  }

  void finish() {
    --owner_.lock()->running_count_;
    with_.host.go_on();
  }

  std::weak_ptr<remote_turns> owner_;
  const tools& with_;
  entity_turn turn_;
  method_record& record_;
  std::shared_ptr<const invocation> origin_;
  time_point deadline_;
  std::uint64_t revision_; // Of the state on which it runs.
  code_v1::Turn loaded_;   // The request, and the rows and pages so far.
  time_point sent_at_;
  bool has_sent_state_ = false;
  int runs_ = 0;
  std::set<std::string> needed_;
  std::list<std::string> unread_rows_; // Take no memory while they are empty.
  std::list<code_v1::Listing> unread_pages_;
};

remote_turns::remote_turns(tools with) : with_{std::move(with)} {
  for (const auto& x : with_.host.methods())
    methods_.push_back({with_.host.terms().service + '.' + x.name});
}

void remote_turns::run(entity_turn turn, const google::protobuf::Message& request) {
  ++running_count_;
  keep_ticking();
  std::make_shared<remote_turn>(*this, std::move(turn), request)->begin();
}

void remote_turns::post(std::function<void()> what) {
  if (posted_.empty())
    with_.runtime.post([this] {
      for (const auto& x : std::exchange(posted_, {}))
        x();
    });
  posted_.push_back(std::move(what));
}

void remote_turns::keep_ticking() {
  if (!std::exchange(ticks_, true))
    with_.runtime.after(worker_tick, [this] {
      ticks_ = false;
      with_.worker->tick();
      if (running_count_ > 0)
        keep_ticking();
    });
}

} // namespace troupe::router::grpc
