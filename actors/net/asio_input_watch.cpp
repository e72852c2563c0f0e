#include "actors/net/asio_input_watch.hpp"

#include <cstddef>
#include <utility>

#include <boost/asio/detail/reactor.hpp>
#include <boost/asio/detail/reactor_op.hpp>

namespace troupe::actors {

using boost::asio::detail::reactor;

/// A read that reads nothing, and begins again whenever it has ended.
class input_watch::operation final : public boost::asio::detail::reactor_op {
public:
  operation(
    boost::asio::io_context& context, int descriptor, std::function<void()> arrived)
      : reactor_op{{}, perform_on, complete_of},
        reactor_{boost::asio::use_service<reactor>(context)},
        descriptor_{descriptor}, arrived_{std::move(arrived)} {
    reactor_.init_task();
  }

  [[nodiscard]] bool enter() {
    if (reactor_.register_descriptor(descriptor_, registration_) == 0)
      return true;
    reactor_.cleanup_descriptor_data(registration_);
    return false;
  }

  // An operation that may be tried at once is queued without `epoll_ctl` if the attempt fails.
  void wait() {
    is_attempt_ = true;
    reactor_.start_op(reactor::read_op, descriptor_, registration_, this, true, true);
    is_attempt_ = false;
  }

  /// The reactor completes the operation later, with an error.
  void cancel() {
    reactor_.deregister_descriptor(descriptor_, registration_, true);
    reactor_.cleanup_descriptor_data(registration_);
  }

private:
  static status perform_on(reactor_op* x) {
    return static_cast<operation*>(x)->is_attempt_ ? not_done : done;
  }

  /// `scheduler` is null if the context is being destroyed.
  static void complete_of(
    void* scheduler, boost::asio::detail::operation* x, const boost::system::error_code&,
    std::size_t) {
    auto* self = static_cast<operation*>(x);
    if (scheduler == nullptr || self->ec_) {
      std::default_delete<operation>{}(self);
      return;
    }
    self->wait();
    self->arrived_();
  }

  reactor& reactor_;
  reactor::per_descriptor_data registration_ = nullptr;
  int descriptor_;
  bool is_attempt_ = false;
  std::function<void()> arrived_;
};

std::unique_ptr<input_watch> input_watch::of(
  boost::asio::io_context& context, int descriptor, std::function<void()> arrived) {
  auto made = std::make_unique<operation>(context, descriptor, std::move(arrived));
  if (!made->enter())
    return nullptr;
  made->wait();
  return std::unique_ptr<input_watch>{new input_watch{*made.release()}};
}

input_watch::~input_watch() { operation_.cancel(); }

} // namespace troupe::actors
