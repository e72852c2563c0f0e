/// Takes the cases in sdk/conformance/flows, as sdk/conformance/run_flows.py does with a worker.
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/kit/flow_methods.hpp"
#include "apps/kit/service_object.hpp"
#include "storage/model/record.hpp"
#include "tests/apps/kit/saga_entity.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"
#include "tests/support/source_path.hpp"
#include "tests/support/test_context.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <flow_suite.pb.h>
#include <fmt/format.h>
#include <google/protobuf/text_format.h>

namespace troupe::apps {
namespace {

namespace suite = saga::suite;
using changed_rows = std::map<std::string, std::optional<std::string>>;

const auto saga_head = std::string{"troupe.flow/Run"};
const auto saga_seed = std::string{"\0\1\2\3\4\5\6\7\10\11\12\13\14\15\16\17", 16};
const auto saga_run = std::string{"0001020304050607"};

/// Replaces "x{3}" by "xxx".
std::string with_letters_repeated(std::string_view text) {
  auto result = std::string{};
  while (!text.empty()) {
    auto rest = text.substr(1);
    const auto count = text[0] == '{' ? take_number<std::size_t>(rest) : std::nullopt;
    if (count && rest.starts_with('}')) {
      result.append(*count - 1, result.back());
      text = rest.substr(1);
    } else {
      result += text[0];
      text.remove_prefix(1);
    }
  }
  return result;
}

template <class Request>
Request with_saga_key(Request x) {
  x.set_key("a");
  return x;
}

std::string words_bytes(const google::protobuf::RepeatedPtrField<std::string>& words) {
  auto result = saga::Words{};
  *result.mutable_words() = words;
  return result.SerializeAsString();
}

suite::Head head_in(const std::optional<std::string>& bytes) {
  auto result = suite::Head{};
  REQUIRE(result.ParseFromString(bytes.value_or("")));
  return result;
}

/// All of a call that a worker would tell its node.
template <class Call>
std::string text_of_call(const Call& x) {
  auto result
    = fmt::format("{}.{}({:?}) tag '{}'", x.service, x.method, x.content, x.tag);
  for (const auto& [name, value] : x.attachments)
    result += fmt::format(" {}={}", name, value);
  return result;
}

std::string text_of_message(const router::outgoing_message& x) {
  return fmt::format(
    "{}, parks {}, on_reply {}, on_failure {}\n", text_of_call(x), x.parks_if_unknown,
    x.on_reply ? text_of_call(*x.on_reply) : "",
    x.on_failure ? text_of_call(*x.on_failure) : "");
}

/// What a node stores during one case.
class saga_node final : public flow_entity {
public:
  explicit saga_node(detail::host& host) : host_{host} {}

  entity_object& object() override {
    if (!object_)
      object_ = std::make_unique<entity_object>(
        entity_object::tools{
          host_,
          "saga.Saga",
          "mark",
          [](const std::string&) { return nullptr; },
          [this](const std::string& row, auto done) {
            reads_.emplace_back([this, row, done] { done(stored(row)); });
          },
          [] {},
          {},
          "a",
          timers_,
          [this]() -> const router::timer_table& { return no_timers_; }},
        [] { return std::make_unique<saga_test::saga_entity>(); }, state_);
    return *object_;
  }
  void forget_object() override { object_.reset(); }
  void soon(std::function<void()> what) override { reads_.push_back(std::move(what)); }
  void end(const detail::Message* reply, const failure* why) override {
    REQUIRE_FALSE(answer_);
    if (why != nullptr) {
      answer_ = *why;
    } else {
      answer_ = reply->SerializeAsString();
      changes_ = object().take_changes({}).value();
    }
  }

  void play(const suite::Turn& turn) {
    prepare_head(turn);
    answer_.reset();
    run(turn);
    while (!reads_.empty())
      for (const auto& read : std::exchange(reads_, {}))
        read();
    REQUIRE(answer_);
    INFO(
      (*answer_ ? "" : answer_->why().code + ": " + answer_->why().why.substr(0, 300)));
    REQUIRE(static_cast<bool>(*answer_) == !(turn.has_refusal() || turn.has_exception()));
    if (*answer_)
      return check_effects(turn);
    const auto& why = answer_->why();
    CHECK(why.thrown == turn.has_exception());
    CHECK((why.thrown || why.code == turn.refusal().code()));
    CHECK(
      has_substring(why.why, why.thrown ? turn.exception() : turn.refusal().message()));
    forget_object();
  }

private:
  [[nodiscard]] std::optional<std::string> stored(const std::string& row) const {
    const auto* found = find_or_null(rows_, row);
    return found == nullptr ? std::nullopt : std::optional{*found};
  }

  void prepare_head(const suite::Turn& turn) {
    if (turn.deploy().empty() && turn.adds_signals() == 0)
      return;
    auto head = head_in(stored(saga_head));
    if (!turn.deploy().empty())
      *head.mutable_request()->mutable_ops() = turn.deploy();
    for (auto i = 0U; i < turn.adds_signals(); ++i)
      head.add_signals()->set_name("s");
    rows_[saga_head] = head.SerializeAsString();
  }

  static flow_cause cause_of(const suite::Turn& turn) {
    auto result = flow_cause{
      .now_ms = turn.now_ms(),
      .message = {.tag = turn.tag(), .is_reply = turn.has_replied()},
      .seed = saga_seed,
      .attached = {turn.attachments().begin(), turn.attachments().end()}};
    if (!turn.has_replied() && !turn.has_failed())
      return result;
    const auto& x = turn.has_replied() ? turn.replied() : turn.failed();
    result.message.tag
      = fmt::format("{}/{}", x.run().empty() ? saga_run : x.run(), x.step());
    if (turn.has_failed())
      result.failed = failed_message{
        {x.failure().code(), x.failure().message()},
        "saga.Outside",
        "Do",
        "",
        x.may_have_run(),
        x.is_refusal(),
        x.is_dropped()};
    else if (!x.is_too_large())
      result.message.reply = words_bytes(x.words());
    return result;
  }

  void run(const suite::Turn& turn) {
    const auto& methods = saga::Saga::methods();
    const auto name = turn.has_signal()   ? "Signal"
                      : turn.has_method() ? turn.method()
                                          : "Run";
    const auto& what = *std::ranges::find(methods.methods, name, &detail::method::name);
    auto request = std::shared_ptr<const detail::Message>{};
    if (turn.has_signal())
      request = std::make_shared<saga::Note>(with_saga_key(turn.signal()));
    else
      request = std::make_shared<saga::Plan>(with_saga_key(turn.start()));
    if (const auto x = check_flow_tag("saga.Saga", what, turn.method_tag()); !x)
      return end(nullptr, &x.why());
    if (what.for_flow)
      return run_flow_method(
        {std::shared_ptr<char>{}, this}, what, request, cause_of(turn));
    what.run(object().object(), request, [&](const auto* reply, const failure* why) {
      if (!object().erases())
        return end(reply, why);
      check_erasure(object(), methods, [this](const outcome<void>& x) {
        end(x ? &saga::Words::default_instance() : nullptr, x ? nullptr : &x.why());
      });
    });
  }

  [[nodiscard]] suite::Head head_after(const suite::Turn& turn) const {
    auto head = head_in(stored(saga_head));
    head.clear_signals();
    head.clear_timer_ms();
    head.clear_is_cancellation_pending();
    if (head.has_status()) {
      head.mutable_status()->clear_state();
      head.mutable_status()->clear_waits_for();
      head.mutable_status()->clear_error();
    }
    if (turn.has_start()) {
      head.set_seed(saga_seed);
      *head.mutable_request() = with_saga_key(turn.start());
    }
    head.MergeFrom(turn.head());
    const auto written = head_in(find_or(changes_.rows, saga_head));
    if (const auto& text = written.status().error().message();
        head.status().error().code() == "flow_paused" && !text.empty()
        && has_substring(text, head.status().error().message()))
      head.mutable_status()->mutable_error()->set_message(text);
    return head;
  }

  /// Returns the head after the turn.
  [[nodiscard]] suite::Head check_rows(const suite::Turn& turn) const {
    auto head = turn.has_head() ? head_after(turn) : head_in(stored(saga_head));
    auto expected = changed_rows{};
    if (turn.turns_page()) {
      auto page = suite::Head{};
      page.mutable_entries()->Swap(head.mutable_entries());
      expected[fmt::format("{}/{}", saga_head, head.page_count())]
        = page.SerializeAsString();
      head.set_page_count(head.page_count() + 1);
    }
    if (turn.has_head())
      expected[saga_head] = head.SerializeAsString();
    if (turn.deletes())
      for (const auto& row : rows_)
        expected[row.first] = std::nullopt;
    INFO("expected ", head.ShortDebugString().substr(0, 2'000));
    INFO(
      "written  ",
      head_in(find_or(changes_.rows, saga_head)).ShortDebugString().substr(0, 2'000));
    REQUIRE((changes_.rows == expected));
    return head;
  }

  [[nodiscard]] std::string found_messages() const {
    auto result = std::string{};
    for (const auto& x : changes_.messages)
      result += text_of_message(router::decode_message(x).value());
    const auto now_ms
      = storage::to_wall_ms(wall_point{host_.wall_time().time_since_epoch()});
    for (const auto& [name, x] : changes_.timers) {
      result += name.substr(1);
      if (x)
        result += fmt::format(
          " in {}: {}", x->what.due_ms - now_ms,
          text_of_message(
            router::unwrapped_timer(router::decode_message(x->message).value()).value()));
    }
    return result;
  }

  static std::string expected_messages(const suite::Turn& turn, const suite::Head& head) {
    const auto to_itself = [&](std::string tag) {
      auto result = router::outgoing_message{
        .service = "saga.Saga",
        .method = "Run",
        .content = with_saga_key(saga::Plan{}).SerializeAsString(),
        .tag = std::move(tag)};
      for (const auto& x : head.attachments())
        result.attachments.emplace(x.name(), x.value());
      return result;
    };
    auto result = std::string{};
    for (const auto& x : turn.sends()) {
      auto request = saga::Words{};
      request.add_words(x.name());
      const auto own = to_itself(fmt::format("{}/{}", saga_run, x.step()));
      const auto follow_up = router::follow_up{own.service,     own.method, own.content,
                                               own.attachments, "a",        own.tag};
      result += text_of_message(
        {.service = x.is_other() ? "eu/saga.Outside:2" : "saga.Outside",
         .method = x.is_other() ? "Other" : "Do",
         .content = request.SerializeAsString(),
         .on_failure = follow_up,
         .on_reply = follow_up,
         .parks_if_unknown = !x.accepts_unknown()});
    }
    if (turn.wakes())
      result += text_of_message(to_itself("wake"));
    if (turn.has_sets_timer_ms())
      result += fmt::format(
        "{} in {}: {}", saga_head, turn.sets_timer_ms(),
        text_of_message(to_itself("timer")));
    return turn.cancels_timer() ? result + saga_head : result;
  }

  void check_effects(const suite::Turn& turn) {
    const auto head = check_rows(turn);
    const auto shows_status
      = turn.has_start() || turn.method() == "Status" || turn.method() == "Cancel";
    CHECK(
      **answer_
      == (shows_status ? head.status().SerializeAsString() : turn.reply().SerializeAsString()));
    CHECK(found_messages() == expected_messages(turn, head));
    CHECK(changes_.erases == turn.erases());
    CHECK(changes_.state.has_value() == turn.has_state());
    CHECK(changes_.state.value_or("") == turn.state().SerializeAsString());
    state_ = changes_.state.value_or(state_);
    for (const auto& [name, bytes] : changes_.rows)
      if (bytes)
        rows_[name] = *bytes;
      else
        rows_.erase(name);
    if (changes_.erases) {
      state_.clear();
      rows_.clear();
      forget_object();
    }
  }

  detail::host& host_;
  timer_tools timers_{{"saga.Saga", "saga.Saga", 1, 100}};
  router::timer_table no_timers_;
  std::string state_;
  std::map<std::string, std::string> rows_;
  std::unique_ptr<entity_object> object_;
  std::vector<std::function<void()>> reads_;
  std::optional<outcome<std::string>> answer_;
  router::entity_changes changes_;
};

struct host_holder final : service {};

} // namespace

TEST_CASE("flows: C++ stores the bytes that the conformance cases expect") {
  auto system = troupe::test::deterministic_system{};
  auto context = troupe::test::test_context{system};
  auto rows = test::shared_rows{};
  auto runtime = test::shard_runtime{rows};
  const auto enter = create_object(runtime, "saga.Saga", {"n1", &context}, [] {
    return std::make_unique<host_holder>();
  });
  auto cases_count = 0;
  for (const auto& file : std::filesystem::directory_iterator{
         troupe::test::source_path("sdk/conformance/flows")}) {
    auto text = std::ostringstream{};
    text << std::ifstream{file.path()}.rdbuf();
    auto cases = suite::Suite{};
    REQUIRE(google::protobuf::TextFormat::ParseFromString(
      with_letters_repeated(text.str()), &cases));
    for (const auto& each : cases.case_()) {
      ++cases_count;
      enter({}, [&](service& holder) {
        auto node = saga_node{detail::host_of(holder)};
        for (auto i = 0; i < each.turn_size(); ++i) {
          INFO(each.name(), " Turn ", i + 1);
          node.play(each.turn(i));
        }
      });
    }
  }
  CHECK(cases_count > 50);
}

} // namespace troupe::apps
