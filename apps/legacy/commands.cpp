#include "apps/legacy/commands.hpp"

#include "actors/base/assert.hpp"
#include "router/redis/commands/data_command.hpp"

namespace troupe::legacy {

storage::command encode(const data_command& x) {
  const auto* spec = router::find_data_command(static_cast<router::command_id>(x.what));
  TROUPE_ASSERT(spec != nullptr);
  return router::encode(router::data_command{
    spec, x.flags, x.number, {x.arguments.begin(), x.arguments.end()}});
}

} // namespace troupe::legacy
