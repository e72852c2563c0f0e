// Tells the thread sanitizer how CAF orders memory. Only programs of `make tsan` contain this.
//
// Debian's CAF is not instrumented, so the sanitizer sees neither its mailboxes nor its reference
// counts. These definitions take precedence over those of the library, and call them.

#include <cstdlib>
#include <utility>

#include <caf/actor_control_block.hpp>
#include <caf/blocking_actor.hpp>
#include <caf/detail/sync_request_bouncer.hpp>
#include <caf/ref_counted.hpp>
#include <caf/scheduled_actor.hpp>
#include <dlfcn.h>

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the sanitizer's names.
extern "C" {

void __tsan_acquire(const void* address);
void __tsan_release(const void* address);

// RocksDB is not instrumented either. The queues of a mailbox are templates, which touch an
// element before the actor takes it.
const char* __tsan_default_suppressions() {
  return "race:rocksdb::\n"
         "deadlock:rocksdb::\n"
         "race_top:caf::intrusive::\n";
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

namespace {

/// The library's definition of the function with this mangled name.
template <class Function>
Function* original(const char* name) {
  auto* found = ::dlsym(RTLD_NEXT, name);
  if (found == nullptr)
    std::abort();
  return reinterpret_cast<Function*>(found);
}

} // namespace

namespace caf {

void scheduled_actor::enqueue(mailbox_element_ptr ptr, execution_unit* eu) {
  static auto* const next
    = original<void(scheduled_actor*, mailbox_element_ptr, execution_unit*)>(
      "_ZN3caf15scheduled_actor7enqueueESt10unique_ptrINS_15mailbox_elementENS_6detail8"
      "disposerEEPNS_14execution_unitE");
  __tsan_release(this);
  __tsan_release(ptr.get());
  next(this, std::move(ptr), eu);
}

scheduled_actor::activation_result scheduled_actor::reactivate(mailbox_element& x) {
  static auto* const next
    = original<activation_result(scheduled_actor*, mailbox_element&)>(
      "_ZN3caf15scheduled_actor10reactivateERNS_15mailbox_elementE");
  __tsan_acquire(this);
  const auto result = next(this, x);
  __tsan_release(this); // The sender that wakes the actor next reads its home.
  return result;
}

void blocking_actor::enqueue(mailbox_element_ptr ptr, execution_unit* eu) {
  static auto* const next
    = original<void(blocking_actor*, mailbox_element_ptr, execution_unit*)>(
      "_ZN3caf14blocking_actor7enqueueESt10unique_ptrINS_15mailbox_elementENS_6detail8"
      "disposerEEPNS_14execution_unitE");
  __tsan_release(this);
  __tsan_release(ptr.get());
  next(this, std::move(ptr), eu);
}

intrusive::task_result blocking_actor::mailbox_visitor::operator()(mailbox_element& x) {
  static auto* const next
    = original<intrusive::task_result(mailbox_visitor*, mailbox_element&)>(
      "_ZN3caf14blocking_actor15mailbox_visitorclERNS_15mailbox_elementE");
  __tsan_acquire(self);
  return next(this, x);
}

// An actor that ends passes each message that is left in its mailbox here, and then destroys it.
void detail::sync_request_bouncer::operator()(const mailbox_element& e) const {
  __tsan_acquire(&e);
  (*this)(e.sender, e.mid);
}

void ref_counted::deref() const noexcept {
  if (rc_.fetch_sub(1, std::memory_order_acq_rel) == 1)
    request_deletion(true);
}

void intrusive_ptr_release_weak(actor_control_block* x) {
  if (x->weak_refs.fetch_sub(1, std::memory_order_acq_rel) == 1)
    x->block_dtor(x);
}

void intrusive_ptr_release(actor_control_block* x) {
  if (x->strong_refs.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    x->data_dtor(x->get());
    intrusive_ptr_release_weak(x);
  }
}

} // namespace caf
