#include "router/redis/commands/execute.hpp"

#include "router/redis/commands/blocking.hpp"

namespace troupe::router::redis {

std::string refusal_if_full(const live_rows& rows, const command_spec& spec) {
  if (!rows.is_full() || !spec.has_flag("denyoom"))
    return {};
  return error_reply("OOM command not allowed when used memory > 'maxmemory'.");
}

void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out) {
  announce_arguments(x, rows);
  const auto changed_before = rows.changed_bytes();
  rows.set_reading(x.spec->evaluate == nullptr);
  if (x.spec->evaluate == nullptr) {
    x.spec->answer(x, rows, limits, out);
  } else if (x.has(data_flag::has_waited)) {
    out += resume_write(x, rows, limits);
  } else if (rows.is_full() && x.spec->has_flag("denyoom")) {
    out += refusal_if_full(rows, *x.spec);
  } else {
    if (out.empty())
      out = x.spec->evaluate(x, rows, limits);
    else
      out += x.spec->evaluate(x, rows, limits);
    if (rows.changed_bytes() > changed_before) // What has begun to write may finish.
      rows.set_full(false);
  }
  rows.set_reading(false);
  rows.end_command();
}

} // namespace troupe::router::redis
