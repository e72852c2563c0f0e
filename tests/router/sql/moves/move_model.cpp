#include "tests/router/sql/moves/move_model.hpp"

#include "router/sql/map/map_wire.hpp"
#include "router/sql/moves/move.hpp"
#include "router/sql/moves/mover.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

struct mover_death {};

bool accepts_writes(const modelled_schema& x) { return x.exists && !x.is_fenced; }

} // namespace

// -- servers

class move_model::connections final : public move_servers {
public:
  connections(move_model& model, schema_move& move, std::function<void()> check_in)
      : model_{model}, from_{move.from}, to_{move.to}, check_in_{std::move(check_in)} {}

  void check(const sharding_map&) override {
    model_.step([] {});
    if (model_.obstacle)
      throw known_failure{model_.obstacle};
  }

  void take_source() override { take(from_); }
  void take_target() override { take(to_); }

  void prepare(const sharding_map&) override {
    change(to_, [](auto& x) { x = {.exists = true, .has_archive = x.has_archive}; });
  }

  [[nodiscard]] bool snapshot_stops_writes() const override {
    return model_.locks_for_snapshots;
  }

  bool take_snapshot(duration) override {
    snapshot_ = look(from_).rows;
    return true;
  }

  void copy() override {
    model_.sleep(1100ms);
    give(snapshot_);
  }

  void catch_up() override {
    model_.sleep(model_.round_time);
    give(look(from_).rows);
  }

  void compare() override { give(snapshot_); }
  void get_ready(const sharding_map&) override { look(to_); }

  bool fence(duration) override {
    if (model_.busy_fences > 0) {
      --model_.busy_fences;
      return false;
    }
    change(from_, [](auto& x) { x.is_fenced = true; });
    return true;
  }

  void drain() override { catch_up(); }
  void unfence() override {
    change(from_, [](auto& x) { x.is_fenced = false; });
  }

  void discard(const sharding_map&) override {
    change(to_, [](auto& x) { x = {.has_archive = x.has_archive}; });
  }

  void pass_events() override {
    change(from_, [](auto& x) { x.runs_events = false; });
    change(to_, [](auto& x) { x.runs_events = true; });
  }

  void retire(const sharding_map&) override {
    change(from_, [](auto& x) { x = {.has_archive = true}; });
  }

  void drop_archive() override {
    model_.step([group = &model_.at[from_]] {
      group->master.has_archive = group->slave.has_archive = false;
    });
  }

private:
  void take(const std::string& group) {
    if (ids_.contains(group))
      return;
    const auto id = ids_[group] = ++model_.last_number_;
    model_.step([server = &model_.at[group], id] { server->owner = id; });
  }

  /// Two steps: the master has the change before its slave.
  void
  change(const std::string& group, const std::function<void(modelled_schema&)>& what) {
    auto* server = &model_.at[group];
    const auto id = ids_.at(group);
    model_.step([server, id, what] {
      if (server->owner == id)
        what(server->master);
    });
    model_.step([server, id] {
      if (server->owner == id)
        server->slave = server->master;
    });
    require(group);
  }

  modelled_schema look(const std::string& group) {
    model_.step([] {});
    const auto result = model_.at[group].master;
    require(group);
    return result;
  }

  void require(const std::string& group) {
    if (model_.at[group].owner != ids_.at(group))
      fail_task(ec::link_lost, "the connection has ended");
    check_in_();
  }

  void give(std::uint64_t rows) {
    change(to_, [rows](auto& x) { x.rows = rows; });
  }

  move_model& model_;
  std::string from_;
  std::string to_;
  std::function<void()> check_in_;
  std::map<std::string, std::uint64_t> ids_;
  std::uint64_t snapshot_ = 0;
};

move_servers_maker move_model::servers() {
  return [this](schema_move& move, std::function<void()> check_in) {
    return std::make_unique<connections>(*this, move, std::move(check_in));
  };
}

// -- running

move_model::move_model(std::uint64_t seed) : random{seed} {
  auto first
    = sharding_map{.groups = {{"shop", "g1"}}, .sharded = {{"shop", {.slots = 4}}}};
  for (const auto& x : first.schemas_of("shop"))
    first.groups[x] = "g1";
  set_map(first);
  const auto whole = modelled_schema{.exists = true, .runs_events = true};
  at = {{"g1", {whole, whole}}, {"g2", {}}};
}

move_model::~move_model() { tasks_.clear(); }

error move_model::perform(const std::function<void()>& what) {
  tasks_.clear();
  first_owner_ = map_.group_of(schema);
  auto result = error{};
  tasks_.add([&] { result = try_call(what); });
  for (auto next = tasks_.run(now_); tasks_.count() > 0; next = tasks_.run(now_))
    now_ = next;
  return result;
}

void move_model::run_for(duration length, bool stops_at_end) {
  has_faults_ = true;
  if (tasks_.count() == 0)
    start_mover();
  for (const auto end = now_ + length; now_ < end && violation.empty();) {
    const auto next = tasks_.run(now_);
    let_clients_write();
    check();
    if (stops_at_end && tasks_.count() == 1 && have_all_ended_)
      break;
    now_ = std::min(next, end);
  }
  has_faults_ = false;
}

/// Its predecessors go on for some steps, because they learn late that they are replaced.
void move_model::start_mover() {
  tasks_.add([this, number = ++newest_mover_] {
    movers_[tasks_.current()] = {number, static_cast<int>(random.below(60))};
    try {
      for (sleep(random.between(0ms, 20ms));; sleep(1s))
        static_cast<void>(try_call([this] {
          sql::mover{*this, config, servers()}.run();
        }));
    } catch (const mover_death&) {
      movers_.erase(tasks_.current());
    }
  });
}

void move_model::step(const std::function<void()>& effect) {
  sleep(random.between(1ms, 3ms));
  const auto fault = has_faults_ ? fault_at(steps++) : move_fault::none;
  const auto mover = movers_.find(tasks_.current());
  const auto is_former = mover != movers_.end() && mover->second.first != newest_mover_;
  if (is_former && mover->second.second-- <= 0)
    throw mover_death{};
  if (fault == move_fault::mover_dies || fault == move_fault::mover_stalls)
    start_mover();
  if (fault == move_fault::mover_dies)
    throw mover_death{};
  if (fault == move_fault::mover_stalls)
    sleep(random.between(0ms, random.below(2) == 0 ? 100ms : 2s));
  disturb(fault);
  if (fault == move_fault::arrives_late)
    tasks_.add([this, effect] {
      sleep(random.between(0ms, random.below(2) == 0 ? 100ms : 2s));
      effect();
    });
  else if (fault != move_fault::fails_before)
    effect();
  check();
  if (fault >= move_fault::fails_before && fault <= move_fault::arrives_late)
    fail_task(ec::link_lost, "the step has failed");
}

void move_model::disturb(move_fault x) {
  if (x == move_fault::source_fails_over || x == move_fault::target_fails_over) {
    auto& group = at[x == move_fault::source_fails_over ? "g1" : "g2"];
    const auto kept = random.below(2) == 0 ? group.master : group.slave;
    group = {kept, kept};
  } else if (x == move_fault::job && map_.held.empty()) {
    auto next = map_;
    ++next.sharded["shop"].jobs_begun;
    set_map(next);
  } else if (x == move_fault::cancel) {
    for (auto each : moves()) {
      each.is_cancelled = true;
      catalog_[move_key(each.id)] = {print_move(each), ++last_number_};
    }
  }
}

void move_model::reload_at(const std::string& group) {
  auto next = map_;
  auto& former = at[std::exchange(next.groups[schema], group)];
  former.master = former.slave = {};
  at[group].master = at[group].slave
    = {.exists = true, .runs_events = true, .rows = acknowledged_};
  set_map(next);
}

void move_model::set_map(sharding_map x) {
  ++x.version;
  catalog_[std::string{map_key}] = {print_sql_map(x), ++last_number_};
  map_ = std::move(x);
}

void move_model::let_clients_write() {
  auto& group
    = at[random.below(2) == 0 ? first_owner_ : std::string{map_.group_of(schema)}];
  if (random.below(2) == 0 || !accepts_writes(group.master))
    return;
  if (group.master.rows == acknowledged_)
    ++group.master.rows;
  ++acknowledged_;
  group.slave = group.master;
}

void move_model::check() {
  const auto fail_if = [this](bool is_wrong, const char* what) {
    if (is_wrong && violation.empty())
      violation = what;
  };
  const auto owner = std::string{map_.group_of(schema)};
  const auto is_held = map_.held.contains(schema);
  const auto& source = at[first_owner_];
  for (const auto& x : {at[owner].master, at[owner].slave}) {
    fail_if(!x.exists || x.rows != acknowledged_, "the owner lacks acknowledged rows");
    fail_if(x.is_fenced && !is_held, "the owner is fenced, and the schema is not held");
  }
  fail_if(
    owner != first_owner_
      && (accepts_writes(source.master) || accepts_writes(source.slave)),
    "both sides accept writes");
  fail_if(at["g1"].master.runs_events && at["g2"].master.runs_events, "events run twice");
  if (!is_held)
    held_since_ = now_;
  longest_hold = std::max(longest_hold, now_ - held_since_);
}

std::string move_model::verdict() const {
  if (!violation.empty())
    return violation;
  const auto last = moves().back();
  const auto owner = std::string{map_.group_of(schema)};
  if (!last.has_ended())
    return "the move has not ended: " + last.failure;
  if ((last.now_in == schema_move::phase::done) != (owner == last.to))
    return "the map contradicts the phase";
  if (last.now_in != schema_move::phase::done && !last.is_cancelled && !last.is_refused)
    return "the move has given up";
  if (!map_.held.empty())
    return "the schema is still held";
  if (at.at(owner == "g1" ? "g2" : "g1").master.exists)
    return "the other group still has the schema";
  return at.at(owner).master.runs_events ? "" : "events do not run";
}

std::vector<schema_move> move_model::moves() const {
  auto result = std::vector<schema_move>{};
  for (const auto& x : catalog_)
    if (x.first != map_key)
      result.push_back(read_move(x.second.value).value());
  return result;
}

// -- the world

wall_point move_model::wall_time() const {
  return wall_point{
    std::chrono::floor<std::chrono::milliseconds>(now_.time_since_epoch())};
}

void move_model::sleep(duration length) { tasks_.wait(now_ + length); }

std::vector<error>
move_model::run_concurrently(std::vector<std::function<void()>> tasks) {
  auto result = std::vector<error>(tasks.size());
  std::ranges::transform(tasks, result.begin(), try_call);
  return result;
}

all_roles move_model::groups() const { return {{"g1", {}}, {"g2", {}}}; }

std::unique_ptr<server_link> move_model::connect(const std::string&) {
  fail_task(ec::unreachable, "the model has no SQL");
}

stored_value move_model::read(const std::string& key) {
  step([] {});
  const auto found = catalog_.find(key);
  return found == catalog_.end() ? stored_value{} : found->second;
}

std::map<std::string, stored_value> move_model::list(const std::string& prefix) {
  step([] {});
  auto result = catalog_;
  std::erase_if(result, [&](const auto& x) { return !x.first.starts_with(prefix); });
  return result;
}

bool move_model::write(
  const std::string& key, std::optional<std::string> value, std::uint64_t version) {
  const auto is_written = std::make_shared<bool>(false);
  step([this, key, value, version, is_written] {
    const auto found = catalog_.find(key);
    if ((found == catalog_.end() ? 0 : found->second.version) != version)
      return;
    *is_written = true;
    if (value)
      catalog_[key] = {*value, ++last_number_};
    else
      catalog_.erase(key);
    if (key == map_key)
      map_ = *read_sql_map(value.value());
    else
      have_all_ended_ = std::ranges::all_of(moves(), &schema_move::has_ended);
  });
  return *is_written;
}

std::vector<node_state> move_model::ask_nodes(duration, const id_request&) {
  step([] {});
  return nodes;
}

void move_model::alert(
  const alert_kind&, const std::string& subject, const std::string& text) {
  if (text.empty())
    alerts.erase(subject);
  else
    alerts[subject] = text;
}

} // namespace troupe::router::test
