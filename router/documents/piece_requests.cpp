#include "router/documents/piece_requests.hpp"

#include "actors/base/containers.hpp"
#include "actors/engine/in_worker.hpp"
#include "actors/parts/part.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/data/catalog_access.hpp"
#include "router/documents/pieces.hpp"
#include "storage/catalog/evaluator.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>

namespace troupe::router {

namespace {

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

} // namespace

void put_document(
  const parts::rpc_context& in, storage::catalog_put x,
  const parts::receiver<std::uint64_t>& done) {
  std::make_shared<document_write>(in, std::move(x), done)->start();
}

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

} // namespace troupe::router
