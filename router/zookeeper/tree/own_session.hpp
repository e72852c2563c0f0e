/// The ZooKeeper session in which a node keeps its own ephemeral znodes, such as those for Dubbo.
/// It compares the wanted znodes with the node's copy of the tree (`follower`), and asks the leader
/// to fix what differs. So it needs no memory of failed or unanswered requests.
#pragma once

#include "router/zookeeper/tree/follower.hpp"

#include <map>
#include <string>

namespace troupe::zookeeper {

class own_session final : public tree_observer {
public:
  /// `client` and `password` identify the session's owner. @pre `source` outlives this object.
  own_session(follower& source, std::string client, std::string password);

  /// Replaces the set of wanted znodes. Ignores invalid paths. An empty map ends the session.
  void hold(std::map<std::string, std::string> data_by_path);

  /// Sends the keep-alive and the fixes. Call it after `hold`, and each `tick_interval` if active.
  void tick();

  [[nodiscard]] bool is_active() const {
    return !wanted_.empty() || id_ != 0 || asked_count_ > 0;
  }

private:
  void changed(const change& x) override;
  void lost() override;
  void greet();
  void reconcile(const znode_tree& tree);
  void ask(const operation& x);

  follower& source_;
  std::string client_;
  std::string password_;
  std::map<std::string, std::string> wanted_;
  std::int64_t id_ = 0;
  bool is_attached_ = false;
  bool may_differ_ = false;
  std::size_t asked_count_ = 0;
};

} // namespace troupe::zookeeper
