#include "apps/lab/chaos/text_report.hpp"

#include <ostream>
#include <sstream>

namespace troupe::lab {

namespace {

constexpr auto violations_shown_max = std::size_t{10};

void print_pauses(const run_record& x, std::ostream& out) {
  for (const auto& pause : write_pauses(x)) {
    out << "  " << to_string(x.strikes[pause.strike]) << ": writes of shard "
        << pause.shard
        << (pause.length ? " continue after " + seconds_text(*pause.length)
                         : std::string{" never continue"});
    if (pause.too_long())
      out << "; ALARM: more than " << seconds_text(pause.alarm);
    out << '\n';
  }
}

/// "n1: descriptors 41, at most 60, 44 at the end; memory 61, at most 80, 79 MiB at the
/// end".
std::string usage_text(const usage_row& x) {
  const auto mebibytes = [](const node_usage& y) { return y.memory.bytes >> 20U; };
  const auto row = [](auto first, auto most, auto last) {
    return std::to_string(first) + ", at most " + std::to_string(most) + ", "
           + std::to_string(last);
  };
  return x.node + ": descriptors "
         + row(x.first.descriptor_count, x.most.descriptor_count, x.last.descriptor_count)
         + " at the end; memory "
         + row(mebibytes(x.first), mebibytes(x.most), mebibytes(x.last))
         + " MiB at the end";
}

void print_violations(const run_record& x, std::ostream& out) {
  const auto& found = x.checks.found;
  for (std::size_t i = 0; i < found.size() && i < violations_shown_max; ++i)
    out << to_string(found[i]);
  if (found.size() > violations_shown_max)
    out << found.size() - violations_shown_max << " more are in the page\n";
}

} // namespace

void print_report(const run_record& x, std::ostream& out) {
  out << summary_text(x) << "\nwithout acknowledged writes: " << pauses_text(x) << '\n';
  print_pauses(x, out);
  for (const auto& row : x.usages)
    out << "  " << usage_text(row) << '\n';
  print_violations(x, out);
  const auto count = x.checks.found.size();
  out << (count == 0 ? "PASS " : "FAIL ") << x.scenario << " seed " << x.seed << ": "
      << count << " violations\n";
}

std::string summary_text(const run_record& x) {
  const auto& checks = x.checks;
  auto out = std::ostringstream{};
  out << checks.done_count << " operations done, " << checks.refused_count << " refused, "
      << checks.unknown_count << " unknown, on " << checks.key_count << " keys; "
      << checks.undecided_count << " of " << checks.register_count
      << " registers undecided";
  if (x.app_operations)
    out << "; " << *x.app_operations << " operations of the app";
  return out.str();
}

std::string pauses_text(const run_record& x) {
  auto lengths = std::vector<duration>{};
  for (const auto& pause : write_pauses(x))
    lengths.push_back(pause.length.value_or(x.ended - x.strikes[pause.strike].begun));
  if (lengths.empty())
    return "no fault has struck";
  return "p50 " + seconds_text(quantile(lengths, 0.5)) + ", max "
         + seconds_text(quantile(lengths, 1)) + ", after "
         + std::to_string(lengths.size()) + " faults";
}

} // namespace troupe::lab
