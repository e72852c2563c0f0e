/// Helpers for commands of the operator's shell that send an admin rpc and display its reply.
#pragma once

#include "actors/base/text.hpp"
#include "actors/parts/command.hpp"

namespace troupe::router {

/// Sends `query`, and passes `view(reply)` (the output) or the error to `done`. Returns no error.
template <class Query, class View>
[[nodiscard]] error ask_and_show(
  const parts::rpc_context& in, const Query& query,
  const parts::receiver<parts::shown>& done, View view) {
  in.ask(query, [done, view](const expected<typename Query::Reply>& x) {
    if (x)
      done(view(*x));
    else
      done(x.error());
  });
  return {};
}

/// Returns a table of one column, with a row for each line of `text`.
[[nodiscard]] inline parts::text_table table_of_lines(std::string_view text) {
  auto result = parts::empty_table();
  for (const auto& line : split(text, '\n'))
    result.add({{"", line}});
  if (result.rows.back().front().text.empty())
    result.rows.pop_back();
  return result;
}

} // namespace troupe::router
