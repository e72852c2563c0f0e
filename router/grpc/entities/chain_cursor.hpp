/// Follows one entity through the chain that its worker has got last. It decides whether a turn that
/// was sent ahead still counts, and whether the worker has the entity's state.
///
/// Both depend on the activation's `revision`. The stored version would not do: turns run while a
/// write is under way, and if that write loses, the same version comes with another state.
/// Whatever the worker has not foreseen, such as a lost write, an expiry or refused effects, leaves
/// the activation with another revision than the cursor. Not thread-safe.
#pragma once

#include "router/actors/entities/active_entity.hpp"
#include "router/grpc/entities/sent_chain.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace troupe::router::grpc {

class chain_cursor final : public entity_cache {
public:
  /// The first turn of `chain` runs on the present state of `in`.
  void sent(std::shared_ptr<sent_chain> chain, const activation& in) {
    chain_ = std::move(chain);
    index_ = 0;
    revision_ = in.revision();
    exists_ = in.exists();
    kept_ = {};
  }

  /// Whether the worker has got `call` as the next turn, and runs it on the present state of `in`.
  /// If not, the rest of the chain is dropped.
  [[nodiscard]] bool was_sent(const invocation& call, const activation& in) {
    if (
      chain_
      && (chain_->calls[index_].get() != &call || revision_ != in.revision() || exists_ != in.exists()))
      chain_.reset();
    return chain_ != nullptr;
  }

  /// The id under which the worker keeps the present state of `in` for this stream, or 0.
  [[nodiscard]] std::uint32_t
  kept_state(std::uint64_t stream, const activation& in) const {
    return kept_.stream == stream && revision_ == in.revision() ? kept_.id : 0;
  }

  /// These report the answer of the present turn. `revision` is the one that the activation will
  /// have if it takes that answer as the worker expects.
  void ran(std::uint64_t revision) {
    revision_ = revision;
    if (++index_ == chain_->calls.size())
      end_chain();
  }
  void needed_rows() {
    ++index_;
    end_chain();
  }
  void skipped() { end_chain(); }
  /// The worker keeps nothing, or the node does not know what.
  void drop_chain() { chain_.reset(); }

  /// The chain and the index of the present turn. @pre it was sent, and has not been reported.
  [[nodiscard]] const std::shared_ptr<sent_chain>& chain() const { return chain_; }
  [[nodiscard]] std::size_t index() const { return index_; }

  [[nodiscard]] bool has_kept_state() const { return kept_.id != 0; }

  /// The copy of the state is in the worker's process.
  [[nodiscard]] std::size_t bytes(std::size_t) const override { return sizeof(*this); }

private:
  void end_chain() {
    const auto chain = std::exchange(chain_, nullptr);
    if (chain->keeps_state && index_ > 0)
      kept_
        = {chain->first.stream, chain->first.id + static_cast<std::uint32_t>(index_) - 1};
  }

  std::shared_ptr<sent_chain> chain_; // Null while `kept_` is set.
  std::size_t index_ = 0;
  std::uint64_t revision_ = 0; // The worker's state before the turn `index_`.
  bool exists_ = false;        // As all turns of the chain were told.
  turn_token kept_;
};

} // namespace troupe::router::grpc
