/// Lets a failed command name the damaged file. Another reader may have found the damage first, and
/// the command itself then sees only a shard without a master.
#pragma once

#include "actors/parts/rpc.hpp"

#include <functional>
#include <string>

namespace troupe::storage {

/// Passes `text` to `done`. If a replica is in quarantine, its reason is appended. Asks no other node.
void add_known_damage(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(std::string)>& done);

/// Returns a receiver that passes its result on to `to`, and treats the text of an error likewise.
template <class T>
[[nodiscard]] parts::receiver<T>
naming_damage(const parts::rpc_context& in, parts::receiver<T> to) {
  return [in, to = std::move(to)](expected<T> x) {
    if (x || x.error() == ec::unauthorized || sentence_of(x.error()).empty())
      return to(std::move(x));
    add_known_damage(
      in, sentence_of(x.error()), [to, code = code_of(x.error())](std::string text) {
        to(fail(code, std::move(text)));
      });
  };
}

} // namespace troupe::storage
