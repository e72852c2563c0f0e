#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/engine/in_worker.hpp"
#include "actors/parts/awaited_rules.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/identity_store.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/documents/admin.pb.h"
#include "router/documents/authored_text.hpp"
#include "router/documents/document_commands.hpp"
#include "router/documents/documents_actor.hpp"
#include "router/documents/line_diff.hpp"
#include "router/documents/parts.hpp"
#include "router/documents/piece_requests.hpp"
#include "router/documents/pieces.hpp"
#include "router/documents/policy_file_actor.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

// Tells the journal who has changed a text in the catalog, and what.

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

/// "service, version 812: -a timeout=1s; +a timeout=2s". Shows the first changed lines.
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

/// Records a text that was just written. Reads the former version from the catalog.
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

constexpr std::uint32_t versions_max = 20;

/// Finds a document that people can set.
std::optional<parts::document>
find_document(const parts::rpc_context& in, const std::string& name) {
  const auto documents = in.get<parts::document_list>();
  for (const auto& x : documents.all)
    if (x.name == name && x.check)
      return x;
  return std::nullopt;
}

bool shows_use_here(const parts::document& x, const parts::locator& locator) {
  return x.shows_use && x.apply != nullptr && x.apply(locator) != nullptr;
}

/// Adds the version that this node uses, unless the document does not show it, and replies.
void reply_with_used(
  const parts::rpc_context& in, const std::string& name,
  apps::v1::DocumentQuery::Reply reply,
  const parts::answer<apps::v1::DocumentQuery>& to) {
  const auto follower = in.get<documents_actor>();
  const auto what = find_document(in, name);
  if (!follower || (what && !shows_use_here(*what, *in.node->locator)))
    return to(std::move(reply));
  in.self->request(follower, in.deadline, caf::get_atom_v, name)
    .then(
      [to, reply](std::uint64_t used) mutable {
        reply.set_used(used);
        to(std::move(reply));
      },
      to.failed());
}

void reply_without_secrets(
  const parts::rpc_context& in, const parts::document& what,
  apps::v1::DocumentQuery::Reply whole,
  const parts::answer<apps::v1::DocumentQuery>& to) {
  actors::in_worker<apps::v1::DocumentQuery::Reply>(
    in.self, in.node->context, actors::work_kind::viewers,
    [whole = std::move(whole), hide = what.without_secrets] {
      auto result = whole;
      for (auto& row : *result.mutable_versions()) {
        row.set_text(hide(row.text()));
        row.clear_stored();
      }
      return result;
    },
    or_fail(to, [in, name = std::string{what.name}, to](auto x) {
      reply_with_used(in, name, std::move(x), to);
    }));
}

void document_versions(
  const parts::rpc_context& in, const apps::v1::DocumentQuery& x,
  const parts::answer<apps::v1::DocumentQuery>& to) {
  // Pieces have the secrets of their document.
  if (x.name().starts_with("pieces/"))
    return to.fail(fail(ec::not_found, "there is no document '" + x.name() + "'"));
  read_document_history(
    in, {x.name(), x.limit() > 0 ? std::min(x.limit(), versions_max) : versions_max},
    [in, to,
     name = x.name()](const expected<std::vector<storage::catalog_revision>>& found) {
      if (!found)
        return to.fail(found.error());
      auto reply = apps::v1::DocumentQuery::Reply{};
      const auto what = find_document(in, name);
      for (const auto& version : *found) {
        auto& row = *reply.add_versions();
        row.set_version(version.version);
        auto [author, text] = split_author(version.value);
        row.set_text(what && what->form != nullptr ? what->form->as_written(text) : text);
        if (row.text() != text)
          row.set_stored(std::move(text));
        row.set_author(std::move(author));
      }
      if (!in.is_viewer || !what || what->without_secrets == nullptr)
        return reply_with_used(in, name, std::move(reply), to);
      reply_without_secrets(in, *what, std::move(reply), to);
    });
}

void write_document(
  const parts::rpc_context& in, const parts::document& what,
  const apps::v1::SetDocument& x, std::string text,
  const std::vector<std::string>& warnings,
  const parts::answer<apps::v1::SetDocument>& to) {
  const auto author = in.who.empty() ? x.author() : in.who; // A name that is proven.
  if (!x.author().empty())
    text = with_author_line({author, text});
  auto put = put_at_version(x.name(), std::move(text), x.expected());
  if (!x.has_expected())
    put.expected = storage::is_anything{};
  const auto written = [=](std::uint64_t version) {
    record_document(in, what, author);
    auto result = apps::v1::SetDocument::Reply{};
    result.set_version(version);
    result.mutable_warnings()->Add(warnings.begin(), warnings.end());
    to(std::move(result));
  };
  put_document(in, std::move(put), or_fail(to, written));
}

/// Calls `then` with the document if this node could use the text. Otherwise answers why not.
template <class Query>
void if_usable(
  const parts::rpc_context& in, const Query& x, const parts::answer<Query>& to,
  const std::function<void(const parts::document&)>& then, bool is_stored = false) {
  const auto what = find_document(in, x.name());
  if (!what)
    return to.fail(fail(ec::not_found, "there is no document '" + x.name() + "'"));
  if (
    const auto why = check_document_size(
      x.name(), x.text(), std::is_same_v<Query, apps::v1::CheckDocument>))
    return to.fail(why);
  const auto check = is_stored && what->form != nullptr
                       ? parts::checked_by(what->form->check_stored)
                       : what->check;
  check(in, x.text(), [found = *what, to, then](const error& wrong) {
    if (wrong)
      to.fail(wrong);
    else
      then(found);
  });
}

void with_warnings(
  const parts::rpc_context& in, const parts::document& what, const std::string& text,
  const std::function<void(std::vector<std::string>)>& then) {
  if (what.warnings)
    what.warnings(in, text, then);
  else
    then({});
}

void set_document(
  const parts::rpc_context& in, const apps::v1::SetDocument& x,
  const parts::answer<apps::v1::SetDocument>& to) {
  const auto write = [in, x, to](const parts::document& what) {
    if (x.is_rollback() && what.form != nullptr)
      return write_document(in, what, x, x.text(), {}, to);
    with_warnings(in, what, x.text(), [in, what, x, to](const auto& warnings) {
      if (what.form == nullptr)
        return write_document(in, what, x, x.text(), warnings, to);
      actors::in_worker<std::string>(
        in.self, in.node->context, actors::work_kind::documents,
        [form = what.form, text = x.text()] { return form->to_store(text); },
        or_fail(to, [in, what, x, warnings, to](const std::string& stored) {
          write_document(in, what, x, stored, warnings, to);
        }));
    });
  };
  if_usable(in, x, to, write, x.is_rollback());
}

void check_document(
  const parts::rpc_context& in, const apps::v1::CheckDocument& x,
  const parts::answer<apps::v1::CheckDocument>& to) {
  if_usable(in, x, to, [in, x, to](const parts::document& what) {
    if (x.without_warnings())
      return to({});
    with_warnings(in, what, x.text(), [in, x, to](const auto& warnings) {
      const auto answer = [to, warnings](const error& too_large) {
        auto reply = apps::v1::CheckDocument::Reply{};
        if (too_large == ec::too_large)
          reply.add_warnings("'set' would refuse it: " + sentence_of(too_large));
        reply.mutable_warnings()->Add(warnings.begin(), warnings.end());
        to(std::move(reply));
      };
      if (!may_have_pieces(x.name()))
        return answer(check_document_size(x.name(), x.text(), false));
      parts::parsed_by(packed_document)(in, x.text(), answer);
    });
  });
}

void prepare_documents(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no ports.
    return;
  const auto documents = in.get<parts::document_list>();
  for (const auto& x : documents.all)
    TROUPE_ASSERT(kind_of_entry(x.name) != nullptr);
  const auto own = std::make_shared<node_copy>();
  const auto bytes = read_file(*in.get<disk*>(), catalog_copy_path, policy_bytes_max);
  if (auto stored = bytes ? catalog_copy::decode(as_text(*bytes)) : bytes.error())
    own->copy = std::move(*stored);
  else if (stored.error() != ec::not_found)
    in.context.log.error(
      "the stored copy of the catalog cannot be used; jobs and the load balancer wait until "
      "this node has reached the catalog",
      "why", stored.error());
  in.locator->put(own);
  // A new node has no former rules, and refuses keys and calls until it has some.
  if (in.get<cluster::stored_identity>().agreed)
    in.locator->put(parts::awaited_rules{std::make_shared<std::atomic<bool>>(false)});
}

/// The catalog of a cluster that this process has founded is empty.
void begin_as_founder(const parts::locator& locator) {
  const auto own = locator.get<std::shared_ptr<node_copy>>();
  const auto self = locator.get<cluster::stored_identity>();
  if (
    !own || self.incarnation != incarnation{}.next()
    || !has_element(locator.get<cluster::charter>().founders, self.id))
    return;
  own->copy.catalog_read({}, 0);
  own->may_be_used = true;
}

std::vector<actors::child_spec> documents_children(parts::environment& in) {
  begin_as_founder(*in.locator);
  return {in.child("documents", [&in] {
    return in.engine->spawn(make_documents, &in.context, in.locator);
  })};
}

std::vector<parts::rpc> document_rpcs() {
  return {
    parts::for_viewers(parts::answering(document_versions)),
    parts::for_viewers(parts::answering(check_document)), parts::answering(set_document)};
}

} // namespace

parts::part documents_part() {
  return {
    .name = "documents",
    .stage = parts::part_stage::member,
    .needs = {"registry", "data"},
    .prepare = prepare_documents,
    .children = documents_children,
    .rpcs = document_rpcs(),
    .serves_documents = true,
  };
}

} // namespace troupe::router
