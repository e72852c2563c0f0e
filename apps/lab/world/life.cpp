#include "apps/lab/world/life.hpp"

#include <algorithm>

#include <caf/message_id.hpp>

namespace troupe::lab {

namespace {

using environment_ptr = std::shared_ptr<life_disk_environment>;

error check(const environment_ptr& in) {
  return in->gate->alive ? error{} : fail(ec::system, "the process was killed");
}

duration draw_latency(life_disk_environment& in) {
  const auto& pace = *in.pace;
  if (in.random.chance(pace.hiccup_ratio))
    return in.random.between(pace.sync_max, pace.hiccup_max);
  return in.random.between(pace.sync_min, pace.sync_max);
}

/// A stall ends early when all faults end or the process is killed. Code that runs outside of
/// an actor does not wait.
void wait_while_stalled(life_disk_environment& in, const duration& until) {
  constexpr auto look_again = duration{std::chrono::milliseconds{50}};
  for (auto before = duration::min();
       in.gate->alive && in.engine->now() > before && until > in.engine->now();) {
    before = in.engine->now();
    in.engine->sleep(std::min(look_again, until - before));
  }
}

/// Waits as long as a sync takes.
void wait(life_disk_environment& in) {
  in.engine->sleep(draw_latency(in));
  wait_while_stalled(in, in.pace->stalled_until);
}

/// Syncs and waits, in random order. So the process may be killed when the data is
/// durable and nobody knows, or before it is durable.
template <class Sync>
error sync_slowly(const environment_ptr& in, Sync sync) {
  if (auto why = check(in))
    return why;
  if (in->random.chance(0.5)) {
    auto why = sync();
    wait(*in);
    return why ? why : check(in);
  }
  wait(*in);
  auto why = check(in);
  return why ? why : sync();
}

class life_file final : public disk_file {
public:
  life_file(environment_ptr in, std::unique_ptr<disk_file> file)
      : in_{std::move(in)}, file_{std::move(file)} {}

  [[nodiscard]] error write(std::uint64_t offset, byte_view bytes) override {
    wait_while_stalled(*in_, in_->pace->writes_stalled_until);
    auto why = check(in_);
    return why ? why : file_->write(offset, bytes);
  }

  [[nodiscard]] expected<std::size_t>
  read(std::uint64_t offset, std::span<std::byte> out) const override {
    if (auto why = check(in_))
      return why;
    return file_->read(offset, out);
  }

  [[nodiscard]] expected<std::uint64_t> size() const override {
    if (auto why = check(in_))
      return why;
    return file_->size();
  }

  [[nodiscard]] error truncate(std::uint64_t size) override {
    auto why = check(in_);
    return why ? why : file_->truncate(size);
  }

  [[nodiscard]] error sync() override {
    return sync_slowly(in_, [this] { return file_->sync(); });
  }

  // The bytes are written first, so that a power loss during the wait can tear them.
  [[nodiscard]] error write_durably(std::uint64_t offset, byte_view bytes) override {
    auto why = write(offset, bytes);
    return why ? why
               : sync_slowly(in_, [&] { return file_->write_durably(offset, bytes); });
  }

private:
  environment_ptr in_;
  std::unique_ptr<disk_file> file_;
};

} // namespace

void life_clock::schedule(
  caf::strong_actor_ptr receiver, duration delay, caf::message content) {
  auto deliver = [receiver = std::move(receiver), content = std::move(content)] {
    receiver->enqueue(nullptr, caf::make_message_id(), content, nullptr);
  };
  engine_->after(machine_->engine_delay(delay), [gate = gate_, deliver] {
    if (!gate->alive)
      return;
    if (gate->paused)
      gate->held.emplace_back(deliver);
    else
      deliver();
  });
}

life_disk::life_disk(life_disk_environment environment)
    : in_{std::make_shared<life_disk_environment>(std::move(environment))} {}

expected<std::unique_ptr<disk_file>> life_disk::open(const std::string& path) {
  if (auto why = check(in_))
    return why;
  auto file = in_->machine->open(path);
  if (!file)
    return file;
  return {std::make_unique<life_file>(in_, std::move(*file))};
}

expected<std::unique_ptr<disk_file>> life_disk::create(const std::string& path) {
  if (auto why = check(in_))
    return why;
  auto file = in_->machine->create(path);
  if (!file)
    return file;
  return {std::make_unique<life_file>(in_, std::move(*file))};
}

error life_disk::rename(const std::string& from, const std::string& to) {
  auto why = check(in_);
  return why ? why : in_->machine->rename(from, to);
}

error life_disk::remove(const std::string& path) {
  auto why = check(in_);
  return why ? why : in_->machine->remove(path);
}

error life_disk::make_directory(const std::string& path) {
  auto why = check(in_);
  return why ? why : in_->machine->make_directory(path);
}

expected<std::vector<std::string>> life_disk::list(const std::string& path) {
  if (auto why = check(in_))
    return why;
  return in_->machine->list(path);
}

error life_disk::sync_directory(const std::string& path) {
  return sync_slowly(in_, [&] {
    auto why = in_->machine->sync_directory(path);
    if (!why && path.empty() && in_->root_changed)
      in_->root_changed();
    return why;
  });
}

expected<disk_space> life_disk::space() { return in_->machine->space(); }

} // namespace troupe::lab
