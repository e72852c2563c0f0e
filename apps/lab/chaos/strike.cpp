#include "apps/lab/chaos/strike.hpp"

#include "actors/base/text.hpp"

namespace troupe::lab {

bool kills(fault_kind x) {
  return x == fault_kind::kill || x == fault_kind::kill_all || x == fault_kind::restart
         || x == fault_kind::lost_end;
}

std::string to_string(const strike& x) {
  auto shown = x.fault;
  shown.at = x.begun;
  shown.target = x.struck() ? join(x.nodes, ", ") : "no node";
  if (x.ended)
    shown.length = *x.ended - x.begun;
  return to_string(shown);
}

} // namespace troupe::lab
