#include "storage/shards/log_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/asio_input_watch.hpp"
#include "actors/os/posix_write_ring.hpp"
#include "actors/os/posix_write_thread.hpp"

#include <utility>

namespace troupe::storage {

log_io::log_io(handler done) : done_{std::move(done)} {}

log_io::~log_io() = default;

expected<std::shared_ptr<log_io>> log_io::on_this_loop(handler done) {
  if (actors::event_loop::current() == nullptr)
    return std::shared_ptr<log_io>{};
  auto made = actors::write_thread::make();
  if (!made)
    return std::move(made.error());
  auto result = std::shared_ptr<log_io>{new log_io{std::move(done)}};
  result->thread_ = std::move(*made);
  result->thread_watch_ = result->watch(result->thread_->descriptor());
  if (!result->thread_watch_)
    return fail(ec::system, "the loop cannot watch the thread of the log");
  return result;
}

error log_io::open_ring() {
  auto made = actors::write_ring::make();
  if (!made)
    return std::move(made.error());
  ring_watch_ = watch((*made)->descriptor());
  if (!ring_watch_)
    return fail(ec::system, "the loop cannot watch io_uring");
  ring_ = std::move(*made);
  return {};
}

std::unique_ptr<actors::input_watch> log_io::watch(int descriptor) {
  return actors::input_watch::of(
    actors::event_loop::current()->sockets(), descriptor, [this] { take_results(); });
}

void log_io::start(const block_write& x) {
  under_way_ = x;
  if (!ring_ || !ring_->start(x))
    thread_->start(x);
}

void log_io::take_results() {
  auto of_ring = ring_ ? ring_->take_result() : std::nullopt;
  if (of_ring && of_ring->is_declined)
    thread_->start(under_way_);
  else if (of_ring)
    done_(std::move(of_ring->why));
  else if (auto of_thread = thread_->take_result())
    done_(std::move(*of_thread));
}

void log_io::leave_loop() {
  thread_watch_.reset();
  ring_watch_.reset();
  done_ = nullptr;
}

void log_io::close() {
  ring_.reset();
  thread_.reset();
}

} // namespace troupe::storage
