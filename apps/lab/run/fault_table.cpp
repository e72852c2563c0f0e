#include "apps/lab/run/fault_table.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/lab/chaos/nemesis.hpp"
#include "apps/lab/cores/cores.hpp"
#include "apps/lab/world/node_world.hpp"

#include <algorithm>
#include <ostream>
#include <utility>

namespace troupe::lab {

void print_faults(std::ostream& out) {
  const auto tools = std::vector<std::pair<std::string, fault_kinds>>{
    {"chaos", chaos_faults()},
    {"inject", {apps::injectable_faults.begin(), apps::injectable_faults.end()}},
    {"sim", make_nodes_simulator().fault_kinds},
    {"cores", make_cores_simulator().fault_kinds}};
  for (const auto& fault : apps::all_faults()) {
    auto names = std::vector<std::string>{};
    for (const auto& [name, kinds] : tools)
      if (has_element(kinds, fault.kind))
        names.push_back(name);
    auto line = std::string{fault.name};
    line.resize(17, ' ');
    line += join(names, ", ");
    line.resize(44, ' ');
    out << line << fault.meaning << '\n';
  }
}

} // namespace troupe::lab
