#include "apps/inject/injected_disk.hpp"

#include <algorithm>
#include <utility>

namespace troupe::apps {

namespace {

class injected_file final : public disk_file {
public:
  injected_file(std::unique_ptr<disk_file> inner, stall_gate& gate)
      : inner_{std::move(inner)}, gate_{&gate} {}

  [[nodiscard]] error write(std::uint64_t offset, byte_view bytes) override {
    auto failure = gate_->check_room();
    return failure ? failure : inner_->write(offset, bytes);
  }

  [[nodiscard]] expected<std::size_t>
  read(std::uint64_t offset, std::span<std::byte> out) const override {
    return inner_->read(offset, out);
  }

  [[nodiscard]] expected<std::uint64_t> size() const override { return inner_->size(); }

  [[nodiscard]] error truncate(std::uint64_t size) override {
    auto failure = gate_->check_room();
    return failure ? failure : inner_->truncate(size);
  }

  [[nodiscard]] error sync() override {
    gate_->pass();
    return inner_->sync();
  }

  void bypass_cache() override { inner_->bypass_cache(); }

  // Writes with the descriptor would not meet the fault.
  [[nodiscard]] int direct_descriptor() const override {
    return gate_->is_calm() ? inner_->direct_descriptor() : -1;
  }

private:
  std::unique_ptr<disk_file> inner_;
  stall_gate* gate_;
};

expected<std::unique_ptr<disk_file>>
wrapped(expected<std::unique_ptr<disk_file>> file, stall_gate& gate) {
  if (!file)
    return file;
  return {std::make_unique<injected_file>(std::move(*file), gate)};
}

} // namespace

void stall_gate::set(const disk_conditions& conditions) {
  {
    auto guard = std::lock_guard{mutex_};
    conditions_ = conditions;
  }
  changed_.notify_all();
}

void stall_gate::pass() {
  auto lock = std::unique_lock{mutex_};
  changed_.wait_for(lock, conditions_.each_sync, [this] {
    return conditions_.each_sync == duration::zero();
  });
  changed_.wait(lock, [this] { return !conditions_.stalled; });
}

error stall_gate::check_room() const {
  auto guard = std::lock_guard{mutex_};
  return conditions_.full
           ? fail(ec::system, "no space left on the disk (an injected fault)")
           : error{};
}

bool stall_gate::is_calm() const {
  auto guard = std::lock_guard{mutex_};
  return conditions_ == disk_conditions{};
}

bool stall_gate::is_filled() const {
  auto guard = std::lock_guard{mutex_};
  return conditions_.filled;
}

expected<std::unique_ptr<disk_file>> injected_disk::open(const std::string& path) {
  return wrapped(inner_->open(path), *gate_);
}

expected<std::unique_ptr<disk_file>> injected_disk::create(const std::string& path) {
  if (auto failure = gate_->check_room())
    return failure;
  return wrapped(inner_->create(path), *gate_);
}

error injected_disk::rename(const std::string& from, const std::string& to) {
  return inner_->rename(from, to);
}

error injected_disk::remove(const std::string& path) { return inner_->remove(path); }

error injected_disk::make_directory(const std::string& path) {
  auto failure = gate_->check_room();
  return failure ? failure : inner_->make_directory(path);
}

expected<std::vector<std::string>> injected_disk::list(const std::string& path) {
  return inner_->list(path);
}

error injected_disk::sync_directory(const std::string& path) {
  gate_->pass();
  return inner_->sync_directory(path);
}

expected<disk_space> injected_disk::space() {
  constexpr auto left_bytes = std::uint64_t{8} << 20U;
  auto result = inner_->space();
  if (result && gate_->is_filled())
    result->free_bytes = std::min(result->free_bytes, left_bytes);
  return result;
}

} // namespace troupe::apps
