#include "router/redis/commands/execute.hpp"

namespace troupe::router {

void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out) {
  if (x.spec->evaluate == nullptr)
    x.spec->answer(x, rows, limits, out);
  else if (out.empty())
    out = x.spec->evaluate(x, rows, limits);
  else
    out += x.spec->evaluate(x, rows, limits);
  rows.end_command();
}

} // namespace troupe::router
