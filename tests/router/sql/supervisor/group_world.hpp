/// A group of modelled servers with two supervisors, clients and faults, in virtual time.
#pragma once

#include "router/sql/supervisor/supervisor.hpp"
#include "tests/router/sql/supervisor/server_model.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::router {

using namespace troupe::sql;

class group_world {
public:
  group_world(
    std::uint64_t seed, std::size_t servers, sql_dialect dialect = sql_dialect::mariadb,
    bool rejoins = true);

  /// Runs with random faults.
  void suffer(duration time);

  /// Ends all faults, and runs until all servers have the same writes. Returns false if
  /// that does not happen.
  [[nodiscard]] bool recover(duration at_most);

  /// Runs without further faults.
  void run(duration time);

  void crash(member_id id);
  void start(member_id id);
  [[nodiscard]] modelled_server& server(member_id id) { return servers_.at(id - 1); }
  [[nodiscard]] const sql::record& record() const { return stored_.record; }
  [[nodiscard]] sql::supervisor::answer ask(group_change x, duration at_most);

  /// A supervisor of a release writes the record, without the fields that it does not know.
  void visit_of_release();

  /// The catalog is set back, and new supervisors begin. Only with `is_marked` does the record
  /// show that it is from another cluster.
  void set_back(sql::record to, bool is_marked);

  /// Hands the supervision to the other one of the two nodes.
  void change_supervisor() { lead(1 - leader_); }

  /// Lets another supervisor take the record, and fails the present one's request to the catalog.
  void displace_supervisor();

  /// Another supervisor takes the record and gives work to all nodes, unnoticed by the present one.
  void overtake_supervisor();

  /// The server that was opened last.
  [[nodiscard]] member_id last_master() const { return last_master_; }

  /// What the first supervisor says.
  [[nodiscard]] std::optional<sql::commit_wait> commit_wait() const {
    return nodes_[0].core->commit_wait(now_);
  }

  [[nodiscard]] std::vector<outage> outages() const {
    return nodes_[0].core->outages(now_);
  }
  [[nodiscard]] std::string remedy(member_id id) const {
    return nodes_[0].core->view(id, now_).failure;
  }

  /// Lets something happen while the world runs.
  void after(duration delay, std::function<void()> what);

  bool has_clients = true;
  server_ids stopped; ///< By an operator, so their nodes do not start them.
  std::map<member_id, duration>
    login_times; ///< Until they end, a supervisor hears nothing.
  double lost_writes
    = 0.02; ///< The share of catalog writes whose request or answer is lost.
  duration catalog_delay{}; ///< Of each read.

  /// What must never happen, and has.
  std::vector<std::string> violations;
  [[nodiscard]] std::size_t acknowledged_count() const { return acknowledged_.size(); }

  /// Checks that the master has all acknowledged writes.
  void check_writes();

  /// Checks that no server has a write that the master lacks.
  void check_slaves();

private:
  using output = sql::supervisor::output;

  struct control_channel {
    std::uint64_t number = 0; // 0: not connected.
    time_point again_at{};
    time_point audit_at{};
    std::optional<time_point> login_since{};
  };

  struct supervising_node {
    std::optional<sql::supervisor> core;
    std::map<member_id, control_channel> channels;
    bool is_paused = false;
    std::vector<std::function<void()>> held{}; // Events for a paused node.
  };

  void step();
  void start_nodes();
  void step_servers();
  void step_clients();
  void step_node(std::size_t i);
  void fault();
  void tell(std::size_t i, const std::function<output(sql::supervisor&)>& event);
  void perform(std::size_t i, output out);
  void write(std::size_t i, const sql::supervisor::write& x);
  void send(std::size_t i, const server_command& x);
  void execute(
    std::size_t i, const server_command& x, std::uint64_t number,
    const sql::record& group);
  void beat(std::size_t i, member_id id, std::uint64_t number, std::size_t place);
  void work(std::size_t i, const sql::job& x);
  [[nodiscard]] error begin_job(const sql::job& x, const sql::record& group);
  [[nodiscard]] error do_job(const sql::job& x, const sql::record& group);
  void lose(std::size_t i, member_id id, bool is_refused);
  void lead(std::size_t i);
  [[nodiscard]] duration some(duration low, duration high) {
    return random_.between(low, high);
  }

  random_source random_;
  bool rejoins_;
  member_id last_master_ = 0;
  time_point now_{std::chrono::hours{1}};
  std::vector<modelled_server> servers_;
  std::array<supervising_node, 2> nodes_;
  std::size_t leader_ = 0; // It is the master of the catalog.
  stored_record stored_;
  std::multimap<time_point, std::function<void()>> events_;
  std::uint64_t last_connection_ = 0;
  std::uint64_t last_write_ = 0;
  std::set<std::uint64_t> acknowledged_;
  std::map<std::uint64_t, member_id> opened_; // By epoch.
  std::vector<sql::supervisor::answer> answers_;
};

} // namespace troupe::router
