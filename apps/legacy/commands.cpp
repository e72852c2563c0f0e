#include "apps/legacy/commands.hpp"

#include "actors/base/assert.hpp"
#include "router/redis/commands/data_command.hpp"

namespace troupe::legacy {

storage::command encode(const data_command& x) {
  const auto* spec
    = router::redis::find_data_command(static_cast<router::redis::command_id>(x.what));
  TROUPE_ASSERT(spec != nullptr);
  return router::redis::encode(router::redis::data_command{
    spec, x.flags, x.number, {x.arguments.begin(), x.arguments.end()}});
}

} // namespace troupe::legacy
