#include "router/sql/keeper/work.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/keeper/marks.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

spread::spread(sharding_map all, std::string database)
    : map{std::move(all)}, name{std::move(database)}, home{map.group_of(name)} {
  if (map.find(name) == nullptr)
    fail_task(
      ec::not_found,

      "the database '{0}' is not sharded; use 'sql shard {0}' first, or 'sql adopt' if it has slots already",
      name);
}

std::string spread::group_of(const std::string& schema) const {
  return schema == trial_schema(name) ? home : std::string{map.group_of(schema)};
}

std::vector<std::string> spread::slots() const {
  auto result = map.schemas_of(name);
  result.resize(sharded().slots);
  return result;
}

std::vector<std::string> spread::schemas_of(const table_layout& x) const {
  return x.what == table_layout::kind::apart ? std::vector{x.schema} : slots();
}

std::vector<std::string> spread::tables() const {
  auto result = std::vector<std::string>{};
  for (const auto& x : sharded().tables)
    result.push_back(x.first);
  return result;
}

std::vector<std::string> spread::schemas() const {
  auto result = map.schemas_of(name);
  result.push_back(trial_schema(name));
  return result;
}

std::map<std::string, std::vector<std::string>>
spread::by_group(const std::vector<std::string>& all) const {
  auto result = std::map<std::string, std::vector<std::string>>{};
  for (const auto& x : all)
    result[group_of(x)].push_back(x);
  return result;
}

bool spread::is_held() const {
  return std::ranges::any_of(
    map.held, [this](const auto& x) { return x == name || map.database_of(x) == name; });
}

job_work::job_work(sql::world& in, const std::string& name)
    : world{in}, database{current_map(in), name}, key_{std::string{job_prefix} + name} {
  const auto stored = world.read(key_);
  job = read_job(stored.value);
  first_version_ = stored.version;
}

/// Returns the version of the entry, if this keeper may replace it.
std::uint64_t job_work::own_version() {
  const auto stored = world.read(key_);
  if (read_job(stored.value).keeper != world.keeper() && stored.version != first_version_)
    fail_task(ec::cancelled, "another node has taken the job over");
  return stored.version;
}

void job_work::save() {
  // The tasks of the groups write it too, one for each.
  constexpr auto attempts = 2 * slots_max;
  job.keeper = world.keeper();
  while (job.outcomes.size() > 1 && print_job(job).size() > entry_bytes_max)
    job.outcomes.erase(job.outcomes.begin());
  for (auto i = 0U; i < attempts; ++i)
    if (const auto version = own_version(); world.write(key_, print_job(job), version))
      return;
  fail_task(ec::busy, "the job cannot be written to the catalog");
}

void job_work::change_map(
  const std::function<void(sharding_map&, sharded_database&)>& change) {
  auto next = update_map(world, [&](sharding_map& all) {
    auto* found = find_or_null(all.sharded, database.name);
    if (found == nullptr || found->job != job.number)
      fail_task(ec::cancelled, "another node has ended the job");
    change(all, *found);
  });
  database = spread{std::move(next), database.name};
}

std::unique_ptr<server_link> job_work::control(const std::string& group) {
  auto result = world.connect(group);
  check_marks(world, *result, database.name);
  static_cast<void>(own_version());
  result->take_over("troupe/" + database.name);
  static_cast<void>(own_version());
  return result;
}

void job_work::in_groups(
  const std::vector<std::string>& schemas,
  const std::function<void(server_link&, const std::vector<std::string>&)>& each) {
  auto tasks = std::vector<std::function<void()>>{};
  for (const auto& x : database.by_group(schemas))
    tasks.emplace_back([this, x, &each] { each(*control(x.first), x.second); });
  for (const auto& why : world.run_concurrently(std::move(tasks)))
    throw_if(why);
}

sql_error error_for(const error& why) {
  return {1105, "HY000", "troupe: " + sentence_of(why)};
}

} // namespace troupe::sql
