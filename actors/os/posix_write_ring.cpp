#include "actors/os/posix_write_ring.hpp"

#include "actors/os/system_error.hpp"

#include <cerrno>
#include <utility>

#include <liburing.h>

namespace troupe::actors {

namespace {

constexpr auto ring_entries = 2U;

} // namespace

ring_result ring_result_of(int answer, std::size_t bytes) {
  if (answer >= 0)
    return {.is_declined = static_cast<std::size_t>(answer) < bytes};
  switch (-answer) {
    case ENOSPC:
    case EINVAL: // The file system needs larger blocks.
    case EOPNOTSUPP:
    case EINTR:
    case EAGAIN:
    case ECANCELED: // The kernel cannot start its worker.
      return {.is_declined = true};
    default:
      return {
        .why
        = fail(ec::system, sentence_of(system_error("a write to the disk", -answer)))};
  }
}

expected<std::unique_ptr<write_ring>> write_ring::make() {
  auto ring = std::make_unique<io_uring>();
  // The flag, of Linux 5.19, spares a busy caller an interrupt for each write.
  auto result = io_uring_queue_init(ring_entries, ring.get(), IORING_SETUP_COOP_TASKRUN);
  if (result == -EINVAL)
    result = io_uring_queue_init(ring_entries, ring.get(), 0);
  if (result < 0)
    return system_error("io_uring_setup", -result);
  auto made = std::unique_ptr<write_ring>{new write_ring{std::move(ring)}};
  if ((made->ring_->features & IORING_FEAT_NATIVE_WORKERS) == 0)
    return fail(ec::system, "io_uring needs Linux 5.12 or later");
  return made;
}

write_ring::write_ring(std::unique_ptr<io_uring> ring) : ring_{std::move(ring)} {}

write_ring::~write_ring() {
  auto* ended = static_cast<io_uring_cqe*>(nullptr);
  while (bytes_under_way_ > 0 && io_uring_wait_cqe(ring_.get(), &ended) == -EINTR) {
  }
  io_uring_queue_exit(ring_.get());
}

int write_ring::descriptor() const { return ring_->ring_fd; }

bool write_ring::start(const block_write& x) {
  const auto file = x.file->direct_descriptor();
  if (is_broken_ || file < 0 || x.bytes.size() > aligned_blocks::bytes_max)
    return false;
  const auto bytes = aligned_.copy_of(x.bytes);
  auto* request = io_uring_get_sqe(ring_.get());
  io_uring_prep_write(
    request, file, bytes.data(), static_cast<unsigned>(bytes.size()), x.offset);
  request->rw_flags = RWF_DSYNC;
  // A worker of the kernel begins the write. The caller's own thread could block in the
  // journal of the file system or in the queue of a disk that hangs.
  io_uring_sqe_set_flags(request, IOSQE_ASYNC);
  // A request that the kernel has not taken stays in the ring, and must never be submitted.
  is_broken_ = io_uring_submit(ring_.get()) != 1;
  bytes_under_way_ = is_broken_ ? 0 : bytes.size();
  return !is_broken_;
}

std::optional<ring_result> write_ring::take_result() {
  auto* ended = static_cast<io_uring_cqe*>(nullptr);
  if (bytes_under_way_ == 0 || io_uring_peek_cqe(ring_.get(), &ended) != 0)
    return std::nullopt;
  auto result = ring_result_of(ended->res, std::exchange(bytes_under_way_, 0));
  io_uring_cqe_seen(ring_.get(), ended);
  return result;
}

} // namespace troupe::actors
