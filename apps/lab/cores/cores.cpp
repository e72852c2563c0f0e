#include "apps/lab/cores/cores.hpp"

#include "apps/lab/cores/replication_clients.hpp"
#include "apps/lab/cores/replication_host.hpp"
#include "apps/lab/cores/replication_members.hpp"
#include "apps/lab/cores/replication_nemesis.hpp"
#include "apps/lab/cores/replication_network.hpp"
#include "apps/lab/cores/replication_options.hpp"
#include "apps/lab/cores/slave_readers.hpp"
#include "apps/lab/cores/slot_movers.hpp"

#include <algorithm>
#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

namespace {

using namespace storage;
using namespace std::chrono_literals;

const auto simulated_cluster = cluster_id{uuid{1, 1}};
const auto the_shard = shard_id{5};

node_id node_of(std::size_t i) { return node_id{uuid{50, i + 1}}; }
replica_id replica_of(std::size_t i) { return replica_id{i + 1}; }

/// A shard group in virtual time: hosts, a network, clients and a nemesis.
///
/// A run uses one seed, one thread and one queue of events. It has two phases. In the
/// first, faults strike, and every property is checked after every event. Then all
/// faults end, and the group must recover.
class replication_world {
public:
  /// Writes the trace to `trace`, too, unless that is null.
  replication_world(const replication_options& options, std::ostream* trace)
      : options_{options}, random_{options.seed}, trace_{trace} {
    make_network();
    make_hosts();
    make_members();
    make_movers();
    make_nemesis();
    make_clients();
    make_readers();
  }

  /// Runs both phases, and checks the histories. With `until`, stops at that time
  /// without the last checks. Throws `property_violated`.
  void run(std::optional<duration> until) {
    for (auto& host : hosts_)
      host->start();
    clients_->start();
    readers_->start();
    if (members_)
      members_->start();
    nemesis_->begin(options_.plan);
    const auto length = std::min(options_.length, until.value_or(options_.length));
    events_.run_until(time_point{length});
    if (until && *until <= options_.length)
      return;
    heal();
    if (until) {
      events_.run_until(time_point{*until});
      return;
    }
    check_liveness();
    clients_->check_histories();
  }

  /// Stores counts, faults and trace in `result`.
  void tell(sim_result& result) const {
    result.hash = trace_.hash();
    result.event_count = trace_.event_count();
    result.acked_count = clients_->done_count();
    result.election_count = checker_.election_count();
    for (const auto& host : hosts_)
      result.crash_count += host->crash_count();
    result.faults = faults_;
    result.last_events = trace_.last_lines();
    result.counters = counters_;
    result.counters["promised records"] = checker_.promised_count();
    result.counters["truncations"] = checker_.truncation_count();
    result.counters["slot moves"] = slots_.move_count();
    result.simulated = events_.now().time_since_epoch();
  }

private:
  [[nodiscard]] storage::founding make_founding() const {
    auto result = founding{};
    for (std::size_t i = 0; i < options_.replica_count; ++i)
      result.config.members.push_back({replica_of(i), node_of(i), member_role::voter});
    result.config.timing = options_.timing;
    result.slots = {{slot{0}, slot{16383}}};
    return result;
  }

  void make_hosts() {
    const auto with = make_founding();
    for (std::size_t i = 0; i < options_.replica_count; ++i)
      add_host(with);
  }

  /// Without a founding, the replica joins the group.
  replication_host& add_host(std::optional<founding> with) {
    const auto i = hosts_.size();
    auto in = replication_host::environment{};
    in.events = &events_;
    in.random = &random_;
    in.checker = &checker_;
    in.trace = &trace_;
    in.slots = &slots_;
    in.send = [this](const message& m) { network_->send(m); };
    in.answer = [this, i](const storage::answer& x) { answer(x, *hosts_[i]); };
    in.died = [this](replication_host& host, replication_host::crash_kind how) {
      nemesis_->died(host, how);
    };
    in.after_event = [this] {
      check_leases();
      nemesis_->after_event();
    };
    in.host_of = [this](replica_id x) -> const replication_host& { return host_of(x); };
    in.count = [this](const std::string& what) { count(what); };
    auto who = identity{simulated_cluster, the_shard, replica_of(i)};
    hosts_.push_back(
      std::make_unique<replication_host>(std::move(in), who, node_of(i), options_));
    hosts_.back()->create(std::move(with));
    return *hosts_.back();
  }

  void make_members() {
    if (!options_.has_fault(fault_kind::members))
      return;
    auto in = replication_members::environment{};
    in.events = &events_;
    in.random = &random_;
    in.hosts = &hosts_;
    in.add = [this] {
      auto& host = add_host(std::nullopt);
      events_.after(random_.between(duration{0}, duration{500ms}), [&host] {
        if (!host.up() && !host.gone())
          host.start();
      });
      return member{host.id(), node_of(hosts_.size() - 1), member_role::voter};
    };
    members_ = std::make_unique<replication_members>(
      std::move(in), make_founding().config.members);
  }

  void make_movers() {
    if (!options_.has_fault(fault_kind::move_slots))
      return;
    const auto answer = [this](storage::answer x) {
      if (x.to.value() < slot_movers::first_ticket)
        x.at = x.at_most
          = {}; // Clients would take it for a record of the simulated shard.
      deliver(x);
    };
    partner_ = std::make_unique<partner_shard>(
      partner_shard::environment{&events_, &random_, &slots_, answer});
    auto in = slot_movers::environment{};
    in.events = &events_;
    in.random = &random_;
    in.own = the_shard;
    in.partner = partner_shard::id;
    in.ask = std::bind_front(&replication_world::mover_asks, this);
    in.replica_count = [this] { return hosts_.size(); };
    movers_ = std::make_unique<slot_movers>(std::move(in));
  }

  void make_network() {
    auto in = replication_network::environment{};
    in.events = &events_;
    in.random = &random_;
    in.count = [this](const std::string& what) { count(what); };
    in.struck = [this](fault_kind kind) { ++faults_[kind]; };
    in.deliver = [this](const std::shared_ptr<const arrival>& m) {
      const auto& x = m->message;
      host_of(x.to).handle(
        {name_of(x.body), x.from, m->digest},
        [m](replica& core, time_point now) { return core.received(m->message, now); });
    };
    network_ = std::make_unique<replication_network>(std::move(in));
  }

  void make_nemesis() {
    auto in = replication_nemesis::environment{};
    in.events = &events_;
    in.network = network_.get();
    in.hosts = &hosts_;
    in.struck = [this](fault_kind kind) { ++faults_[kind]; };
    in.change_members = [this](random_source& random) { members_->change(random); };
    in.move_slots = [this](random_source& random) { movers_->change(random); };
    in.leases = options_.timing.lease_on();
    nemesis_ = std::make_unique<replication_nemesis>(std::move(in));
  }

  void make_clients() {
    auto in = replication_clients::environment{};
    in.events = &events_;
    in.random = &random_;
    in.checker = &checker_;
    in.count = [this](const std::string& what) { count(what); };
    in.replica_count = [this] { return hosts_.size(); };
    in.keeps_three = [this] { return options_.replica_count == 3 && !members_; };
    in.write = std::bind_front(&replication_world::client_write, this);
    in.read = std::bind_front(&replication_world::client_read, this);
    in.close_sessions = [this](std::size_t to, dedup_trim_record closed) {
      events_.after(network_->client_delay(), [this, to, closed = std::move(closed)] {
        const auto close = [closed](replica& core, time_point now) {
          return core.sessions_closed(closed, now);
        };
        // Mostly only the shard with the clients' slot hears of it.
        const auto at_partner = goes_to_partner(slot_movers::moved_slots.last);
        if (partner_ && (at_partner || random_.chance(0.1)))
          partner_->handle(close);
        if (!at_partner || random_.chance(0.1))
          hosts_[to]->handle({"sessions_closed"}, close);
      });
    };
    clients_ = std::make_unique<replication_clients>(std::move(in), options_);
  }

  void make_readers() {
    auto in = slave_readers::environment{};
    in.events = &events_;
    in.random = &random_;
    in.count = [this](const std::string& what) { count(what); };
    in.replica_count = [this] { return hosts_.size(); };
    in.write = std::bind_front(&replication_world::client_write, this);
    in.read = std::bind_front(&replication_world::client_read, this);
    readers_ = std::make_unique<slave_readers>(std::move(in), options_);
  }

  [[nodiscard]] replication_host& host_of(replica_id x) {
    return *hosts_[static_cast<std::size_t>(x.value() - 1)];
  }

  void client_write(std::size_t to, write_request request) {
    if (goes_to_partner(request.in)) {
      events_.after(
        network_->client_delay(), [this, request = std::move(request)]() mutable {
          request.deadline = events_.now() + 3s;
          partner_->handle(
            [&](replica& core, time_point now) { return core.write(request, now); });
        });
      return;
    }
    events_.after(
      network_->client_delay(), [this, to, request = std::move(request)]() mutable {
        const auto ticket = request.from.value();
        hosts_[to]->handle(
          {"write", {}, ticket},
          [this, request = std::move(request)](replica& core, time_point now) {
            checker_.asked(core.state().id(), request.from);
            auto mine = request;
            mine.deadline = now + 3s;
            return core.write(std::move(mine), now);
          });
      });
  }

  void client_read(std::size_t to, read_request request) {
    if (goes_to_partner(request.in)) {
      events_.after(
        network_->client_delay(), [this, request = std::move(request)]() mutable {
          request.deadline = events_.now() + 3s;
          partner_->handle(
            [&](replica& core, time_point now) { return core.read(request, now); });
        });
      return;
    }
    events_.after(network_->client_delay(), [this, to, request = std::move(request)] {
      arrived(to, request);
    });
  }

  void arrived(std::size_t to, const read_request& request) {
    auto& host = *hosts_[to];
    // During a pause it waits in the socket. The host may then read it before it notices how
    // late it is. If only the replica's loop is paused, another loop reads it now.
    if (host.paused_until() > events_.now()) {
      if (
        request.level != read_level::master && random_.chance(0.5)
        && host.read_now(request))
        return;
      events_.at(host.paused_until(), [this, to, request] { arrived(to, request); });
      return;
    }
    if (request.level != read_level::master && host.read_now(request)) {
      count("reads without an event");
      return;
    }
    host.handle(
      {"read", {}, request.from.value()}, [this, request](replica& core, time_point now) {
        checker_.asked(core.state().id(), request.from);
        auto mine = request;
        mine.deadline = now + 3s;
        return core.read(std::move(mine), now);
      });
  }

  void mover_asks(shard_id shard, std::size_t to, move_request request) {
    events_.after(network_->client_delay(), [=, this, request = std::move(request)] {
      const auto ask = [=, this](replica& core, time_point now) {
        if (shard == the_shard)
          checker_.asked(core.state().id(), request.from);
        return core.move_slots(request, now);
      };
      if (shard == the_shard)
        hosts_[to]->handle({"move_slots", {}, request.from.value()}, ask);
      else
        partner_->handle(ask);
    });
  }

  /// Whether a client sends its request to the partner. Some clients have an old slot map.
  [[nodiscard]] bool goes_to_partner(slot in) {
    if (!movers_ || !slot_movers::moved_slots.contains(in))
      return false;
    return (movers_->owner_of(in) == partner_shard::id) != random_.chance(0.1);
  }

  void deliver(const storage::answer& x) {
    events_.after(network_->client_delay(), [this, x] {
      if (movers_ && movers_->answered(x))
        return;
      if (!readers_->answered(x))
        clients_->answered(x);
    });
  }

  void answer(const storage::answer& x, const replication_host& from) {
    trace_.add(
      events_.now().time_since_epoch(), from.name(), "answer",
      to_string(x.to) + " " + to_string(x.status) + " " + x.reply);
    checker_.answered(from.id(), x.to);
    deliver(x);
  }

  void count(const std::string& what) { ++counters_[what]; }

  void check_leases() {
    auto holders
      = std::ranges::count_if(hosts_, [](const auto& x) { return x->holds_lease(); });
    replication_checker::leases(static_cast<std::size_t>(holders));
  }

  void heal() {
    nemesis_->stop();
    if (movers_)
      movers_->heal();
    for (auto& host : hosts_) {
      host->heal();
      if (!host->up() && !host->gone())
        host->start();
    }
    if (members_)
      members_->replace_lost();
  }

  void check_liveness() {
    auto healed = events_.now();
    for (const auto& host : hosts_)
      healed = std::max(healed, host->paused_until());
    auto enough = 10 * options_.timing.election_timeout;
    auto first = std::optional<time_point>{};
    run_until(healed + enough, [&] {
      first = clients_->first_done_since(healed);
      return first.has_value();
    });
    if (!first)
      throw property_violated{
        "I14: no write is acknowledged 10 T after all faults ended" + describe_hosts()};
    counters_["recovery ms"]
      = static_cast<std::uint64_t>(to_milliseconds(*first - healed));
    events_.run_until(events_.now() + 1s); // Clients read once more.
    clients_->stop();
    readers_->stop();
    if (!run_until(events_.now() + enough, [this] { return converged(); }))
      throw property_violated{
        "I14: the replicas do not converge when all is quiet" + describe_hosts()};
    if (!run_until(events_.now() + enough, [this] { return !checker_.unanswered(); }))
      throw property_violated{"answers: " + *checker_.unanswered() + describe_hosts()};
  }

  /// Runs until `done` returns true. Returns false when that has not happened before
  /// `end`.
  bool run_until(time_point end, const std::function<bool()>& done) {
    while (events_.now() < end && !done())
      events_.run_until(events_.now() + 100ms);
    return done();
  }

  [[nodiscard]] bool converged() {
    if (members_ && !members_->settled())
      return false;
    if (!slots_.is_settled() || (movers_ && !movers_->is_idle()))
      return false;
    auto end = std::optional<position>{};
    auto dedup = std::optional<dedup_table>{};
    auto format_max = std::optional<std::uint32_t>{};
    for (const auto& host : hosts_) {
      if (!host->healthy() || (members_ && !members_->wanted().find(host->id())))
        continue;
      const auto& s = host->state();
      if (s.applied != s.log.end().seq || (end && *end != s.log.end()))
        return false;
      auto stored = host->store().load();
      if (s.dedup != stored->dedup || (dedup && *dedup != s.dedup))
        return false;
      end = s.log.end();
      dedup = s.dedup;
      format_max = std::min(format_max.value_or(s.self.format_max), s.self.format_max);
    }
    // The format level rises only if all members can say what they support.
    return !std::ranges::all_of(hosts_, [](const auto& x) { return x->healthy(); })
           || hosts_.front()->state().config().format == format_max;
  }

  [[nodiscard]] std::string describe_hosts() const {
    auto result = std::string{};
    for (const auto& host : hosts_) {
      result += "\n  replica " + to_string(host->id()) + ": ";
      if (!host->up()) {
        result += host->gone() ? "gone" : "down";
        continue;
      }
      const auto& s = host->state();
      result += std::string{s.quarantined ? "quarantined " : ""} + to_string(s.role())
                + " of epoch " + to_string(s.at) + ", log " + to_string(s.log.base())
                + " to " + to_string(s.log.end()) + ", durable " + to_string(s.durable)
                + ", verified " + to_string(s.verified) + ", commit "
                + to_string(s.commit) + ", applying " + to_string(s.applying)
                + ", applied " + to_string(s.applied);
    }
    return result;
  }

  replication_options options_;
  event_queue events_;
  random_source random_;
  run_trace trace_;
  std::map<std::string, std::uint64_t> counters_;
  fault_counts faults_;
  replication_checker checker_;
  slot_checker slots_;
  std::vector<std::unique_ptr<replication_host>> hosts_;
  std::unique_ptr<replication_network> network_;
  std::unique_ptr<replication_nemesis> nemesis_;
  std::unique_ptr<replication_members> members_; ///< Null if they do not change.
  std::unique_ptr<partner_shard> partner_;       ///< Both null if no slots move.
  std::unique_ptr<slot_movers> movers_;
  std::unique_ptr<replication_clients> clients_;
  std::unique_ptr<slave_readers> readers_;
};

sim_result run(const sim_request& request) {
  const auto options = expand(request);
  auto result = sim_result{};
  result.seed = request.seed;
  result.options = describe(options);
  result.plan = options.plan;
  result.client_count = options.client_count;
  if (request.until == duration::zero())
    return result;
  auto marks = mark_tally{};
  auto world = replication_world{options, request.trace};
  try {
    world.run(request.until);
  } catch (const property_violated& x) {
    result.violations.emplace_back(x.what());
  }
  world.tell(result);
  result.marks = marks.counts();
  return result;
}

error check(const sim_request& request) {
  if (request.shard_count.value_or(1) != 1)
    return fail(
      ec::invalid_argument,
      "--cores-only simulates the replicas of one shard; leave --shards out");
  const auto replica_count
    = request.replica_count.value_or(request.node_count.value_or(3));
  const auto flag = std::string{request.replica_count ? "--replicas" : "--nodes"};
  if (replica_count > 9)
    return fail(
      ec::invalid_argument,
      flag + " is " + std::to_string(replica_count)
        + ", but with --cores-only each node holds a replica of one shard, which has at "
          "most 9");
  return {};
}

} // namespace

simulator make_cores_simulator() {
  return {
    .name = "cores",
    .fault_kinds = replication_nemesis::kinds(),
    .run = run,
    .check = check};
}

} // namespace troupe::lab
