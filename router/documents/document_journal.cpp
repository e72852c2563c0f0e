#include "router/documents/document_journal.hpp"

#include "actors/engine/in_worker.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "router/documents/admin.pb.h"
#include "router/documents/line_diff.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto lines_max = std::size_t{6};
constexpr auto line_bytes_max = std::size_t{120};

/// The beginning of a long line. Does not cut a character of UTF-8, because messages and the
/// stored journal cannot contain a part of one.
std::string_view beginning_of(std::string_view line) {
  auto size = std::min(line.size(), line_bytes_max);
  while (size > 0 && size < line.size()
         && (static_cast<unsigned char>(line[size]) & 0xC0U) == 0x80U)
    --size;
  return line.substr(0, size);
}

} // namespace

std::string summary_of_change(
  const std::string& name, std::uint64_t version, std::string_view before,
  std::string_view after) {
  auto result = name + ", version " + std::to_string(version);
  auto count = std::size_t{0};
  for (const auto& x : diff_of(before, after, 0)) {
    if (x.what == diff_line::kind::same || ++count > lines_max)
      continue;
    result += count == 1 ? ": " : "; ";
    result += x.what == diff_line::kind::added ? '+' : '-';
    result += beginning_of(x.text);
  }
  if (count > lines_max)
    result += "; and " + std::to_string(count - lines_max) + " more lines";
  return result;
}

void record_document(
  const parts::rpc_context& in, const parts::document& what, const std::string& author) {
  const auto name = std::string{what.name};
  const auto event = parts::journal_note{
    .kind = std::string{what.journal_kind},
    .text = name + " was changed",
    .author = author,
    .subject = name,
    .time = in.node->context.clock->wall_time()};
  auto query = apps::v1::DocumentQuery{};
  query.set_name(name);
  query.set_limit(2);
  const auto note
    = [locator = in.node->locator, event](const expected<std::string>& text) {
        auto result = event;
        if (text)
          result.text = *text;
        parts::note(*locator, std::move(result));
      };
  in.ask(
    query, [in, name, note, hide = what.without_secrets](
             const expected<apps::v1::DocumentQuery::Reply>& x) {
      if (!x || x->versions().empty())
        return note(ec::not_found);
      const auto summarise = [all = *x, name, hide] {
        const auto text_of = [&](int i) {
          const auto text = i < all.versions_size() ? all.versions(i).text() : "";
          return hide != nullptr ? hide(text) : text;
        };
        return summary_of_change(name, all.versions(0).version(), text_of(1), text_of(0));
      };
      actors::in_worker<std::string>(
        in.self, in.node->context, actors::work_kind::documents, summarise, note);
    });
}

} // namespace troupe::router
