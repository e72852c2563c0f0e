#include "apps/kit/connection_streams.hpp"

#include "apps/kit/service_object.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/calls/admin.pb.h"
#include "router/calls/stream_admin.pb.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

namespace troupe::apps {

namespace {

// A node answers each question about a stream within a second.
constexpr auto stream_question_deadline = duration{std::chrono::seconds{10}};

} // namespace

/// Thread-safe.
class connection_streams::asker : public std::enable_shared_from_this<asker> {
public:
  using open_command = router::v1::OpenStreamCommand;
  using read_command = router::v1::ReadStreamCommand;

  asker(connection& node, poster post, stream_inboxes& to)
      : node_{node}, post_{std::move(post)}, inboxes_{to} {}

  void open(std::uint64_t number, const open_command& x) {
    const auto guard = std::scoped_lock{mutex_};
    open_[number].set_ticket(x.ticket());
    node_.ask_later(
      x, stream_question_deadline,
      [self = shared_from_this(), number](const expected<open_command::Reply>& got) {
        self->answered(
          number,
          got ? read_command::Reply{} : expected<read_command::Reply>{got.error()});
      });
  }

  // Each later question repeats the number, so this one may fail.
  void credit(std::uint64_t number, std::uint64_t consumed) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end())
      return;
    found->second.set_consumed(consumed);
    auto report = found->second;
    report.set_only_credit(true);
    node_.ask_later(
      report, stream_question_deadline, [](const expected<read_command::Reply>&) {});
  }

  void cancel(std::uint64_t number) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.extract(number);
    if (found.empty())
      return;
    auto order = router::v1::CancelCommand{};
    order.set_ticket(found.mapped().ticket());
    node_.ask_later(
      order, stream_question_deadline,
      [](const expected<router::v1::CancelCommand::Reply>&) {});
  }

  /// After this, no member but the mutex is used.
  void forget_all() {
    const auto guard = std::scoped_lock{mutex_};
    open_.clear();
  }

private:
  void answered(std::uint64_t number, expected<read_command::Reply> x) {
    const auto guard = std::scoped_lock{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end())
      return;
    const auto goes_on = x && !x->ended();
    if (!goes_on || !x->messages().empty())
      post_([&to = inboxes_, number, goes_on, got = std::move(x)] {
        if (got)
          for (const auto& message : got->messages())
            to.arrived(number, message);
        if (!goes_on)
          to.ended(
            number, got ? outcome<void>{} : outcome<void>{to_failure(got.error())});
      });
    if (goes_on)
      node_.ask_later(
        found->second, stream_question_deadline,
        [self = shared_from_this(), number](expected<read_command::Reply> got) {
          self->answered(number, std::move(got));
        });
    else
      open_.erase(found);
  }

  std::mutex mutex_;
  connection& node_;
  poster post_;
  stream_inboxes& inboxes_;
  std::map<std::uint64_t, read_command> open_; // The next question of each stream.
};

connection_streams::connection_streams(connection& node, poster post)
    : asker_{std::make_shared<asker>(node, std::move(post), inboxes_)} {}

// The node ends the streams when nobody asks for them any more.
connection_streams::~connection_streams() { asker_->forget_all(); }

stream<std::string> connection_streams::open(detail::outgoing_call what) {
  auto command = asker::open_command{};
  command.set_ticket(cluster::uuid_to_wire(tickets_.draw_uuid()));
  command.set_service(std::move(what.service));
  command.set_method(what.what->name);
  command.set_request(std::move(what.request));
  command.set_idempotent(what.what->idempotent);
  command.mutable_attachments()->insert(what.attachments.begin(), what.attachments.end());
  if (what.deadline)
    command.set_deadline_ns(duration{*what.deadline}.count());
  auto made = inboxes_.add();
  const auto number = made.first;
  inboxes_.connect(
    number, {[this, number](std::uint64_t consumed) { asker_->credit(number, consumed); },
             [this, number] { asker_->cancel(number); }});
  asker_->open(number, command);
  return std::move(made.second);
}

} // namespace troupe::apps
