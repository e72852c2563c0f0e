/// Checks the order of a Redis connection in the simulator. A client sends pipelines of reads and
/// writes to keys of its own. Up to the first error, each reply must be that of a sequential model.
/// Behind an error, a read must show the acknowledged writes, in order, and no refused or later one.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/ledger.hpp"
#include "apps/lab/world/data_connection.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/ordered_client.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

class pipeline_probe {
public:
  pipeline_probe(probe_environment in, random_source random);

  void start() { act_later(); }

  /// Begins no further pipeline.
  void stop() { stopped_ = true; }

  /// The replies that were compared with the model.
  [[nodiscard]] std::uint64_t checked_count() const { return checked_count_; }

private:
  struct model {
    std::string tag;
    std::optional<std::string> text{};
    std::vector<std::string> list{};
  };

  struct step {
    std::vector<std::string> words;
    std::string reply;
  };

  void act_later();
  void act();
  void await_reply();
  [[nodiscard]] bool connect();
  void disconnect();
  [[nodiscard]] step next_step(model& keys);
  [[nodiscard]] bool fits_fates(const step& x, const std::string& reply) const;
  void check(const step& x, const expected<router::data_reply>& got);

  probe_environment in_;
  random_source random_;
  std::shared_ptr<ordered_client> client_;
  std::shared_ptr<command_pipe> pipe_;
  std::vector<ledger_entry> sets_; // Those of this pipeline that have ended.
  std::vector<ledger_entry> pushes_;
  std::uint64_t round_ = 0; // Events of earlier pipelines are ignored.
  std::uint64_t value_count_ = 0;
  std::uint64_t reply_count_ = 0;
  std::uint64_t checked_count_ = 0;
  bool has_failed_ = false; // A command of this pipeline has got an error.
  bool stopped_ = false;
};

} // namespace troupe::lab
