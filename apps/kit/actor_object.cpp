#include "apps/kit/actor_object.hpp"

#include "actors/base/line_limit.hpp"

#include <chrono>
#include <stdexcept>
#include <utility>
#include <vector>

namespace troupe::apps {

namespace {

/// After so many, the answers to the actor's own calls and its timers get their turn.
constexpr auto letters_per_turn = 64;

/// What a letter takes in its mailbox until its method ends, with or without a result.
class letter_room {
public:
  explicit letter_room(std::shared_ptr<mailbox> in) : in_{std::move(in)} {}
  letter_room(const letter_room&) = delete;
  letter_room& operator=(const letter_room&) = delete;
  ~letter_room() { leave(); }

  void leave() {
    if (const auto in = std::exchange(in_, nullptr))
      in->finished();
  }

private:
  std::shared_ptr<mailbox> in_;
};

class actor_object : public std::enable_shared_from_this<actor_object> {
public:
  actor_object(
    router::service_runtime& runtime, std::string type, const service_place& place,
    std::shared_ptr<mailbox> letters)
      : runtime_{runtime}, type_{std::move(type)}, name_{place.actor_name},
        context_{*place.context}, letters_{std::move(letters)} {}
  actor_object(const actor_object&) = delete;
  actor_object& operator=(const actor_object&) = delete;
  ~actor_object() { letters_->detach(); }

  void start(object_entrance object) {
    object_ = std::move(object);
    letters_->attach([&to = runtime_, turn = next_turn()] { to.post(turn); });
  }

private:
  [[nodiscard]] std::function<void()> next_turn() {
    return [itself = weak_from_this()] {
      if (const auto self = itself.lock())
        self->take_turn();
    };
  }

  void take_turn() {
    for (auto i = 0; i < letters_per_turn; ++i) {
      const auto next = broken_ ? std::nullopt : letters_->take();
      if (!next)
        return;
      run(*next);
    }
    runtime_.post(next_turn());
  }

  void run(const mailbox::letter& x) {
    const auto room = std::make_shared<letter_room>(letters_);
    if (x.from.deadline <= runtime_.now()) {
      x.what.refuse(fail(code::deadline_exceeded, "an actor has not answered in time"));
      return;
    }
    const auto ended = [this, room, told = !x.what.refuse](const failure* why) {
      room->leave(); // Before the answer, so that the next question finds it free.
      if (why != nullptr && why->thrown)
        crash(why->why);
      else if (why != nullptr && told)
        log_failure(*why);
    };
    object_(x.from, [&](service& object) { x.what.run(object, ended); });
  }

  // The object may be half changed. An exception ends its host, and the supervisor starts another.
  void crash(const std::string& why) {
    if (!std::exchange(broken_, true))
      runtime_.post([what = "the actor " + type_ + " threw: " + why] {
        throw std::runtime_error{what};
      });
  }

  void log_failure(const failure& why) {
    if (const auto suppressed = lines_.take(runtime_.now()))
      context_.log.warn(
        "an actor failed a message that nobody waits for", "actor", type_, "name", name_,
        "code", why.code, "why", why.why, "suppressed", *suppressed);
  }

  router::service_runtime& runtime_;
  std::string type_;
  std::string name_;
  const actors::actor_context& context_;
  std::shared_ptr<mailbox> letters_;
  line_limit lines_{10, std::chrono::seconds{1}};
  bool broken_ = false;
  object_entrance object_;
};

} // namespace

router::service_definition define_actor(
  std::string type, detail::object_maker make, service_place place,
  std::shared_ptr<mailbox> letters) {
  auto result = router::service_definition{{"", type, ""}, {}};
  result.is_provider = false;
  // Each host has a copy of this function, and so the object ends with its host.
  result.make_methods
    = [type = std::move(type), make = std::move(make), place = std::move(place),
       letters = std::move(letters),
       kept = std::shared_ptr<actor_object>{}](router::service_runtime& runtime) mutable {
        kept = std::make_shared<actor_object>(runtime, type, place, letters);
        kept->start(create_object(runtime, type, place, make));
        return std::vector<router::method_definition>{};
      };
  return result;
}

} // namespace troupe::apps
