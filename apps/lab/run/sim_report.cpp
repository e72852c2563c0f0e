#include "apps/lab/run/sim_report.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"
#include "apps/base/build_words.hpp"

#include <algorithm>
#include <ostream>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace troupe::lab {

namespace {

const std::string& name_of(const std::string& x) { return x; }
std::string_view name_of(fault_kind x) { return to_string(x); }

template <class Key>
std::string counts_of(const std::map<Key, std::uint64_t>& counts) {
  auto words = std::vector<std::string>{};
  for (const auto& [key, count] : counts)
    words.push_back(std::string{name_of(key)} + " " + std::to_string(count));
  return words.empty() ? "none" : join(words, ", ");
}

using json = nlohmann::ordered_json;

std::string dump(const json& x) {
  return x.dump(-1, ' ', false, json::error_handler_t::replace);
}

json by_name(const fault_counts& x) {
  auto result = json::object();
  for (const auto& [kind, count] : x)
    result[std::string{to_string(kind)}] = count;
  return result;
}

json line_of(const sim_result& x) {
  auto result = json{
    {"seed", x.seed},
    {"hash", x.hash},
    {"events", x.event_count},
    {"acked", x.acked_count},
    {"elections", x.election_count},
    {"crashes", x.crash_count},
    {"faults", by_name(x.faults)},
    {"violations", x.violations},
    {"marks", x.marks},
    {"options", x.options}};
  if (!x.progress.empty())
    result["progress"] = x.progress;
  return result;
}

json to_json(const planned_fault& x) {
  auto result = json{
    {"number", x.number}, {"at", x.at.count()}, {"kind", x.kind}, {"seed", x.seed}};
  if (x.target)
    result["target"] = *x.target;
  if (x.length)
    result["length"] = x.length->count();
  if (x.value)
    result["value"] = x.value->count();
  result["is_silent"] = x.is_silent;
  result["awaits_mark"] = x.awaits_mark;
  return result;
}

planned_fault fault_of(const json& x) {
  auto result = planned_fault{
    .number = x.at("number"),
    .at = duration{x.at("at").get<duration::rep>()},
    .kind = x.at("kind"),
    .seed = x.at("seed"),
    .awaits_mark = x.at("awaits_mark"),
    .is_silent = x.at("is_silent")};
  if (x.contains("value"))
    result.value = duration{x.at("value").get<duration::rep>()};
  if (x.contains("target"))
    result.target = x.at("target").get<std::string>();
  if (x.contains("length"))
    result.length = duration{x.at("length").get<duration::rep>()};
  return result;
}

} // namespace

void sim_totals::add(const sim_result& x) {
  ++seed_count;
  failed_count += x.violations.empty() ? 0 : 1;
  event_count += x.event_count;
  acked_count += x.acked_count;
  election_count += x.election_count;
  crash_count += x.crash_count;
  simulated += x.simulated;
  for (const auto& [kind, count] : x.faults)
    faults[kind] += count;
  for (const auto& [name, count] : x.counters)
    counters[name] += count;
  for (const auto& [name, count] : x.marks)
    ++marks[name];
  auto kinds = std::set<fault_kind>{};
  for (const auto& fault : x.plan)
    kinds.insert(fault.kind);
  for (const auto kind : kinds)
    ++planned[kind];
}

void refuse_idle_run(const sim_request& request, sim_result& x) {
  if (!request.until && x.violations.empty() && x.acked_count == 0)
    x.violations.emplace_back("vacuous: no operation was acknowledged");
}

fault_kinds
faults_that_never_struck(const sim_options& options, const sim_totals& totals) {
  const auto& request = options.request;
  if (request.until || request.kept)
    return {};
  const auto enough = request.plan ? 1 : runs_for_every_fault;
  auto due = std::set<fault_kind>{};
  for (const auto& [kind, run_count] : totals.planned)
    if (run_count >= enough)
      due.insert(kind);
  const auto all_count = options.seeds.last - options.seeds.first;
  const auto are_all_sick
    = options.rotation.empty() && has_element(request.focus, sick_focus_name);
  if (!request.plan && !are_all_sick && all_count + 1 >= seeds_for_every_fault)
    due.insert(request.fault_kinds.begin(), request.fault_kinds.end());
  std::erase_if(due, [&](fault_kind kind) { return find_or(totals.faults, kind) > 0; });
  return {due.begin(), due.end()};
}

void print_short(std::ostream& out, const sim_result& x) {
  out << "seed " << x.seed << (x.violations.empty() ? " passed" : " FAILED") << ": hash "
      << x.hash << ", " << x.event_count << " events, " << x.acked_count
      << " acknowledged, " << x.election_count << " elections, " << x.crash_count
      << " crashes; " << join(x.options, ", ") << '\n';
  if (!x.progress.empty())
    out << "  progress: " << x.progress << '\n';
}

void print_failure(std::ostream& out, const sim_result& x, const std::string& replay) {
  out << "\nseed " << x.seed << " FAILED\n\nthe last events (ns, node, kind):\n";
  for (const auto& event : x.last_events)
    out << "  " << event << '\n';
  out << "\noptions: " << join(x.options, ", ") << '\n';
  print_plan(out, x.plan);
  for (const auto& violation : x.violations)
    out << "\nVIOLATED " << violation << '\n';
  out << "\nbuild: " << build_words() << "\nreplay: " << replay << "\n\n";
}

void print_first_failure(
  std::ostream& out, const sim_result& x, const std::string& replay) {
  out << "the first failure is seed " << x.seed << ": " << x.violations.front()
      << "\nrepeat it with: " << replay << '\n';
}

void print_plan(std::ostream& out, const fault_plan& plan) {
  out << (plan.empty() ? "no faults planned\n" : "faults planned:\n");
  for (const auto& fault : plan)
    out << "  " << to_string(fault) << '\n';
}

void print_totals(std::ostream& out, const sim_totals& totals, duration real) {
  const auto spent = std::max(to_seconds(real), 1e-6);
  out << totals.seed_count << (totals.seed_count == 1 ? " seed, " : " seeds, ")
      << totals.failed_count << " failed: " << totals.acked_count << " acknowledged, "
      << totals.election_count << " elections, " << totals.crash_count << " crashes\n"
      << "faults that struck: " << counts_of(totals.faults) << '\n'
      << "also: " << counts_of(totals.counters) << '\n'
      << "rare paths reached: " << totals.marks.size() << " of " << all_marks().size()
      << "; --marks lists them\n"
      << fixed(to_seconds(totals.simulated), 0) << " simulated seconds in "
      << fixed(spent, 1) << " s: " << fixed(to_seconds(totals.simulated) / spent, 0)
      << " simulated seconds per second, "
      << fixed(static_cast<double>(totals.event_count) / spent, 0)
      << " events per second\n";
}

void print_marks(std::ostream& out, const sim_totals& totals) {
  out << "SEEDS  RARE PATH\n";
  for (const auto name : all_marks())
    out << fmt::format("{:5}  {}\n", find_or(totals.marks, std::string{name}), name);
}

std::string print_line(const sim_result& x) { return dump(line_of(x)); }

std::string print_result(const sim_result& x) {
  auto result = line_of(x);
  result["faults"] = x.faults; // Kinds by their numbers.
  result["clients"] = x.client_count;
  result["last_events"] = x.last_events;
  result["counters"] = x.counters;
  result["simulated"] = x.simulated.count();
  auto& plan = result["plan"] = json::array();
  for (const auto& fault : x.plan)
    plan.push_back(to_json(fault));
  return dump(result);
}

expected<sim_result> parse_result(std::string_view text) {
  try {
    const auto from = json::parse(gated_json(text));
    auto result = sim_result{};
    from.at("seed").get_to(result.seed);
    from.at("hash").get_to(result.hash);
    from.at("events").get_to(result.event_count);
    from.at("acked").get_to(result.acked_count);
    from.at("elections").get_to(result.election_count);
    from.at("crashes").get_to(result.crash_count);
    from.at("faults").get_to(result.faults);
    from.at("violations").get_to(result.violations);
    from.at("options").get_to(result.options);
    from.at("clients").get_to(result.client_count);
    from.at("last_events").get_to(result.last_events);
    from.at("marks").get_to(result.marks);
    from.at("counters").get_to(result.counters);
    result.progress = from.value("progress", "");
    result.simulated = duration{from.at("simulated").get<duration::rep>()};
    for (const auto& fault : from.at("plan"))
      result.plan.push_back(fault_of(fault));
    return result;
  } catch (const json::exception& x) {
    return fail(ec::malformed, x.what());
  }
}

} // namespace troupe::lab
