#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/engine/in_worker.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/node_values.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/data/catalog_access.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/documents/admin.pb.h"
#include "router/documents/authored_text.hpp"
#include "router/documents/document_commands.hpp"
#include "router/documents/documents_actor.hpp"
#include "router/documents/line_diff.hpp"
#include "router/documents/parts.hpp"
#include "router/documents/pieces.hpp"
#include "router/documents/policy_file_actor.hpp"
#include "storage/catalog/catalog.hpp"
#include "storage/catalog/evaluator.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::router {

namespace {

// Writes and reads a configuration text in the catalog. A large text consists of a head entry and
// several pieces (pieces.hpp).
//
// A write puts new pieces under free keys, then replaces the head, and then deletes the pieces
// that it has seen at its start. A head with pieces expects the version from before its pieces.
// So a writer whose pieces another one deletes cannot succeed any more, and an interrupted
// write leaves the former text whole. Runs in the admin actor.

using storage::catalog_entry;
using storage::catalog_reply;
using document_revisions = std::vector<storage::catalog_revision>;

// Long enough for an election.
constexpr auto catalog_deadline = duration{std::chrono::seconds{5}};

void read_from_catalog(
  const parts::rpc_context& in, const storage::catalog_command& x,
  const std::function<void(const error&)>& failed,
  const std::function<void(const catalog_reply&)>& then) {
  catalog_access{in, catalog_deadline}.read(x, [=](const expected<catalog_reply>& reply) {
    return reply ? then(*reply) : failed(reply.error());
  });
}

bool knows_pieces(const std::string& release) {
  return !release.starts_with("0.1.") && !release.starts_with("0.2.")
         && !release.starts_with("0.3.");
}

/// A node before 0.4 cannot join pieces, and would start without the document.
void check_releases(
  const parts::rpc_context& in, const std::function<void(const error&)>& done) {
  using cluster::v1::MemberFactsQuery;
  using cluster::v1::MembersQuery;
  in.ask(MembersQuery{}, [in, done](const expected<MembersQuery::Reply>& all) {
    if (!all)
      return done(all.error());
    auto query = MemberFactsQuery{};
    auto names = std::map<std::string, std::string>{}; // A replaced node has several ids.
    for (const auto& x : all->members())
      if (x.state() != "left" && has_element(x.roles(), "access")) {
        query.add_ids(x.id());
        names[x.id()] = x.name();
      }
    in.ask(query, [names, done](const expected<MemberFactsQuery::Reply>& info) {
      if (!info)
        return done(info.error());
      auto unproven = names;
      for (const auto& node : info->nodes())
        if (names.contains(node.id()) && knows_pieces(node.version()))
          std::erase_if(
            unproven, [&](const auto& x) { return x.second == names.at(node.id()); });
      done(
        unproven.empty()
          ? error{}
          : fail(
            ec::version_mismatch,
            "a file above 48 KiB needs release 0.4, but " + unproven.begin()->second
              + " runs an earlier one or does not answer; see 'members', and try again"));
    });
  });
}

class document_write : public std::enable_shared_from_this<document_write> {
public:
  document_write(
    parts::rpc_context in, storage::catalog_put x, parts::receiver<std::uint64_t> done)
      : in_{std::move(in)}, head_{std::move(x)}, done_{std::move(done)} {}

  void start() {
    if (!may_have_pieces(head_.key))
      return put_head();
    read_from_catalog(
      in_, list_of_pieces(), done_, [self = shared_from_this()](const catalog_reply& x) {
        self->former_ = x.entries;
        if (self->head_.value.size() <= storage::catalog_limits{}.value_bytes_max)
          return self->put_head();
        if (!x.entries.empty()) // A node that is down must not block further changes.
          return self->read_version();
        check_releases(self->in_, [self](const error& why) {
          return why ? self->done_(why) : self->read_version();
        });
      });
  }

private:
  [[nodiscard]] storage::catalog_list list_of_pieces() const {
    return {piece_prefix(head_.key), {}};
  }

  void write(
    const storage::catalog_command& x, const catalog_access::write_callback& then) const {
    catalog_access{in_, catalog_deadline}.write(declared_entry::of_other_part(), x, then);
  }

  void read_version() {
    if (!std::holds_alternative<storage::is_anything>(head_.expected))
      return pack();
    read_from_catalog(
      in_, storage::catalog_get{head_.key}, done_,
      [self = shared_from_this()](const catalog_reply& x) {
        self->head_.expected = storage::is_absent{};
        if (!x.entries.empty())
          self->head_.expected = storage::has_version{x.entries.front().version};
        self->pack();
      });
  }

  void pack() {
    actors::in_worker<std::string>(
      in_.self, in_.node->context, actors::work_kind::documents,
      [text = head_.value] { return packed_document(text); },
      [this, self = shared_from_this()](const expected<std::string>& packed) {
        if (!packed)
          return done_(packed.error());
        const auto now = in_.node->context.clock->wall_time().time_since_epoch();
        own_ = cut_into_pieces(head_.key, *packed, now.count(), former_);
        head_.value = own_.head;
        put_piece(0);
      });
  }

  void put_piece(std::size_t index) {
    if (index == own_.pieces.size())
      return put_head();
    write(
      own_.pieces[index], [index, self = shared_from_this()](const catalog_written& x) {
        if (x.status == storage::catalog_status::conflict)
          return self->give_up(
            fail(ec::wrong_state, "somebody else is setting this file; try again"));
        return x.why ? self->give_up(x.why) : self->put_piece(index + 1);
      });
  }

  void put_head() {
    write(head_, [this, self = shared_from_this()](const catalog_written& x) {
      if (!x.why)
        remove(former_, x.version);
      else if (x.status && !own_.pieces.empty())
        give_up(x.why);
      else
        done_(x.why); // The head may be written all the same, so its pieces stay.
    });
  }

  void give_up(const error& why) {
    read_from_catalog(
      in_, list_of_pieces(), [done = done_, why](const error&) { done(why); },
      [this, why, self = shared_from_this()](const catalog_reply& x) {
        auto written = x.entries;
        std::erase_if(written, [this](const catalog_entry& y) {
          return std::ranges::count(own_.pieces, y.value, &storage::catalog_put::value)
                 == 0;
        });
        remove(std::move(written), why);
      });
  }

  /// The next write deletes what this one fails to delete.
  void remove(std::vector<catalog_entry> pieces, const expected<std::uint64_t>& result) {
    if (pieces.empty())
      return done_(result);
    const auto last = storage::catalog_delete{pieces.back().key, pieces.back().version};
    pieces.pop_back();
    write(last, [pieces, result, self = shared_from_this()](const catalog_written& x) {
      return x.status ? self->remove(pieces, result) : self->done_(result);
    });
  }

  parts::rpc_context in_;
  storage::catalog_put head_;
  parts::receiver<std::uint64_t> done_;
  std::vector<catalog_entry> former_;
  cut_document own_;
};

struct document_read {
  document_revisions versions;
  std::set<std::string> unread_keys{};
  std::vector<catalog_entry> pieces{};

  [[nodiscard]] document_revisions joined() const {
    auto result = document_revisions{};
    for (const auto& x : versions) {
      if (auto text = whole_document(x.value, pieces))
        result.push_back({std::move(*text), x.version, x.replaced_at});
      else if (result.empty()) // A rollback needs the number of the present version.
        result.push_back({sentence_of(text.error()), x.version, x.replaced_at});
    }
    return result;
  }
};

void read_pieces(
  const parts::rpc_context& in, const std::shared_ptr<document_read>& state,
  const parts::receiver<document_revisions>& done) {
  if (state->unread_keys.empty())
    return actors::in_worker<document_revisions>(
      in.self, in.node->context, actors::kind_of_check(in.is_viewer),
      [state] { return state->joined(); }, done);
  const auto key = *state->unread_keys.begin();
  state->unread_keys.erase(key);
  // Failed writes, and those since the heads were read, have left values too.
  const auto count = static_cast<std::uint32_t>(state->versions.size()) + 4;
  read_from_catalog(
    in, storage::catalog_history{key, count}, done, [=](const catalog_reply& x) {
      for (const auto& each : x.history)
        state->pieces.push_back({key, each.value});
      read_pieces(in, state, done);
    });
}

/// `done` gets the new version.
void put_document(
  const parts::rpc_context& in, storage::catalog_put x,
  const parts::receiver<std::uint64_t>& done) {
  std::make_shared<document_write>(in, std::move(x), done)->start();
}

/// Leaves out former versions whose pieces the catalog has forgotten. If the present one lacks
/// a piece, its text says so.
void read_document_history(
  const parts::rpc_context& in, const storage::catalog_history& x,
  const parts::receiver<document_revisions>& done) {
  read_from_catalog(
    in, x, done,
    [in, done, has_pieces = may_have_pieces(x.key)](const catalog_reply& found) {
      const auto state = std::make_shared<document_read>(document_read{found.history});
      for (const auto& version : found.history)
        for (const auto& key : keys_of_pieces(version.value))
          state->unread_keys.insert(key);
      if (!has_pieces || state->unread_keys.empty())
        return done(found.history);
      read_pieces(in, state, done);
    });
}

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

/// Lets the next command on this node see the version. It is written, so `then` runs in any case.
void when_known_here(
  const parts::rpc_context& in, const std::string& name, std::uint64_t version,
  const std::function<void()>& then) {
  constexpr auto wait_max = duration{std::chrono::seconds{1}};
  const auto follower = in.get<documents_actor>();
  if (!follower)
    return then();
  in.self
    ->request(
      follower, 2 * wait_max,
      await_document{name, version, in.node->context.clock->now() + wait_max})
    .then([then](caf::ok_atom) { then(); }, [then](const error&) { then(); });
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
    when_known_here(in, std::string{what.name}, version, [to, result] { to(result); });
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
    parts::read_only(document_versions), parts::read_only(check_document),
    parts::answering(set_document)};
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
