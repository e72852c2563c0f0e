/// A check in simulations: it writes keys that expire within moments, and renews them at about that
/// time, while their master searches for expired rows. A key whose renewal is acknowledged must stay,
/// and one that a renewal has found expired must not return. Neither depends on a clock.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

class renewal_probe {
public:
  renewal_probe(probe_environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  /// Begins with a new key now and then, until `stop`.
  void start();
  void stop() { stopped_ = true; }

  [[nodiscard]] std::uint64_t judged_count() const { return judged_count_; }

private:
  /// A Redis command. Its second word is its key.
  using words = std::vector<std::string>;
  using reply_handler = std::function<void(const std::string&)>;

  void later(duration pause, std::function<void()> step);
  /// After a failure, the state of the key is unknown. So `answered` is not called.
  void write(const words& command, const reply_handler& answered);
  void use_string(const std::string& key, duration life);
  void use_hash(const std::string& key, duration life);
  void expire_and_persist(const words& read, const std::string& value, duration life);
  void expect_later(const words& read, const std::string& reply);
  [[nodiscard]] duration about(duration life);

  probe_environment in_;
  random_source random_;
  std::uint64_t key_count_ = 0;
  std::uint64_t judged_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
