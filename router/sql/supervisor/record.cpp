#include "router/sql/supervisor/record.hpp"

#include <algorithm>

namespace troupe::sql {

std::string_view to_string(member_task x) {
  switch (x) {
    case member_task::none:
      return "none";
    case member_task::install:
      return "install";
    case member_task::restart:
      return "restart";
    case member_task::copy:
      return "copy";
    case member_task::ask_copy:
    case member_task::ask_restart:
      return "waits for an operator";
    case member_task::leave:
      return "leaves";
  }
  return "?";
}

std::string with_rejoin_advice(std::string_view why) {
  return std::string{why}
         + "; 'sql rejoin' lets it follow, but can erase the only copy of writes that the "
           "master lacks, so save those first";
}

const member* record::find(member_id id) const {
  const auto found = std::ranges::find(members, id, &member::id);
  return found == members.end() ? nullptr : &*found;
}

member* record::find(member_id id) {
  const auto found = std::ranges::find(members, id, &member::id);
  return found == members.end() ? nullptr : &*found;
}

bool record::keeps_data(member_id id) const {
  const auto* x = find(id);
  return x != nullptr && holders.contains(id) && x->task != member_task::copy;
}

std::string record::name_of(member_id id) const {
  const auto* x = find(id);
  return x != nullptr ? to_string(x->address) : std::to_string(id);
}

} // namespace troupe::sql
