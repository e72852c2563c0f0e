#include "router/documents/documents_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/node_values.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "router/documents/pieces.hpp"
#include "router/documents/policy_file_actor.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

namespace {

constexpr auto follow_deadline = std::chrono::seconds{10};

// Long enough for the election after a restart. A node without a majority serves nobody meanwhile.
constexpr auto copy_read_deadline = duration{std::chrono::seconds{3}};
constexpr auto copy_read_pause = std::chrono::milliseconds{100};

// A disk that hangs must not keep a revocation from taking effect.
constexpr auto copy_store_deadline = std::chrono::seconds{1};

constexpr auto catalog_unread = "catalog_unread";

storage::catalog_entry document_in(const copied_entries& all, const std::string& name) {
  if (!name.ends_with('/'))
    return all.contains(name) ? all.at(name) : storage::catalog_entry{name, {}};
  auto below = all;
  std::erase_if(below, [&](const auto& x) { return !x.first.starts_with(name); });
  return {name, print_entries(below)};
}

/// Revocations only add up, so a text of any age is safe. They need neither the copy nor the actor
/// of the keys, which may be waiting for the disk.
void apply_if_revocation(
  const parts::locator& locator, std::string_view key, std::string_view text) {
  if (key != "revoked-keys")
    return;
  if (auto* keys = locator.get<cluster::tls_keys*>())
    keys->revoked().read(text);
}

} // namespace

void documents_state::start(
  const actors::actor_context* context, parts::locator& locator) {
  context_ = context;
  locator_ = &locator;
  own_ = locator.get<std::shared_ptr<node_copy>>();
  const auto documents = locator.get<parts::document_list>();
  for (const auto& x : documents.all) {
    auto to = x.apply != nullptr ? x.apply(locator) : parts::document_apply{};
    if (!to)
      continue;
    followed_.emplace(x.name, followed{std::move(to), x.shows_use});
    if (own_ && is_copied(x.name))
      copied_.emplace_back(x.name);
    else
      subscribe(x.name);
  }
  if (!own_)
    return;
  unapplied_.insert(copied_.begin(), copied_.end());
  subscribe({});
  read_catalog();
  context->clock->after(
    self_, copy_read_deadline + copy_store_deadline, caf::tick_atom_v);
}

void documents_state::subscribe(std::string_view entries) {
  registry::subscribe_or_quit(
    self_, locator_->get<registry::registry_actor>(), follow_deadline,
    {registry::entry_kind::config, std::string{entries}});
}

std::uint64_t documents_state::on(const registry::push& x) {
  if (x.wanted.name.empty()) {
    for (const auto& [entry, removed] : *x.changes)
      if (!own_->may_be_used && entry.owner.is_catalog() && !removed)
        apply_if_revocation(*locator_, entry.key.name, as_text(entry.value));
    own_->copy.pushed(x);
    store_copy();
    return x.number;
  }
  for (const auto& [entry, removed] : *x.changes)
    if (entry.owner.is_catalog() && !removed)
      pass_on({x.wanted.name, std::string{as_text(entry.value)}, entry.written.number});
  return x.number;
}

void documents_state::pass_on(const storage::catalog_entry& x) {
  apply_if_revocation(*locator_, x.key, x.value);
  followed_.at(x.key).apply(parts::document_text{
    x.key, x.value, x.version,
    [self = caf::actor_cast<documents_actor>(self_), document = x.key,
     version = x.version](const error& why) {
      caf::anon_send(self, document_applied{document, version, why});
    }});
}

void documents_state::read_catalog() {
  router::ask_data(
    self_, locator_->get<data_client_actor>(),
    router::read_catalog(storage::catalog_list{}, copy_read_deadline),
    [this](const expected<data_reply>& x) {
      if (const auto reply = catalog_reply_of(x))
        own_->copy.catalog_read(reply->entries, x->seen.at.seq.value());
      else
        context_->clock->after(self_, copy_read_pause, caf::get_atom_v);
      own_->may_be_used = own_->copy.is_known();
      store_copy();
      const auto node = locator_->get<parts::own_name>().text;
      if (own_->may_be_used)
        return parts::alerts_of(*locator_)->end(catalog_unread, node);
      parts::alerts_of(*locator_)->raise(
        {catalog_unread, node,
         node
           + " has no copy of the catalog, and cannot read it. It runs no jobs and no load "
             "balancer. Start a majority of the catalog's replicas.",
         true});
    });
}

void documents_state::store_copy() {
  if (!own_->may_be_used || storing_)
    return;
  if (!own_->copy.take_change()) {
    if (!has_passed_copy_)
      pass_copy_on(own_->copy.entries());
    return;
  }
  storing_ = own_->copy.entries();
  const auto done
    = [self = caf::actor_cast<documents_actor>(self_), number = ++store_count_] {
        caf::anon_send(self, caf::flush_atom_v, number);
      };
  self_->send(
    locator_->get<policy_file_actor>(),
    store_policy{own_->copy.encode(), done, catalog_copy_path});
  context_->clock->after(self_, copy_store_deadline, caf::flush_atom_v, store_count_);
}

void documents_state::stored(std::uint64_t number) {
  if (number != store_count_ || !storing_)
    return;
  pass_copy_on(*std::exchange(storing_, std::nullopt));
  store_copy();
}

void documents_state::pass_copy_on(const copied_entries& all) {
  has_passed_copy_ = true;
  if (own_->copy.lacks_piece())
    context_->log.warn(
      "a new text in the catalog is not complete; the former one stays until it is");
  for (const auto& document : copied_) {
    const auto x = document_in(all, document);
    auto& passed = followed_.at(document).passed;
    if (passed == x)
      continue;
    if (auto text = whole_document(x.value, pieces_in(all, x.value))) {
      passed = x;
      pass_on({x.key, std::move(*text), x.version});
    } else {
      context_->log.warn(
        "a text in the catalog cannot be read", "name", x.key, "why", text.error());
    }
  }
}

caf::result<caf::ok_atom> documents_state::await_rules() {
  if (!locator_->get<parts::awaited_rules>()())
    return caf::ok_atom_v;
  return waiting_.emplace_back(self_->make_response_promise<caf::ok_atom>());
}

void documents_state::end_wait() {
  if (const auto awaited = locator_->get<parts::awaited_rules>(); awaited())
    *awaited.have_arrived = true;
  for (auto& x : std::exchange(waiting_, {}))
    x.deliver(caf::ok_atom_v);
}

void documents_state::on(const document_applied& x) {
  if (x.why)
    context_->log.error(
      "a new text in the catalog cannot be used; the former one stays", "name", x.name,
      "version", x.version, "why", x.why);
  else
    followed_.at(x.name).used = x.version;
  if (unapplied_.erase(x.name) > 0 && unapplied_.empty())
    end_wait();
}

std::uint64_t documents_state::version_of(const std::string& document) const {
  const auto found = followed_.find(document);
  return found != followed_.end() && found->second.shows_use ? found->second.used : 0;
}

caf::result<caf::ok_atom> documents_state::on(const await_document& x) {
  auto result = self_->make_response_promise<caf::ok_atom>();
  look_for({x, result});
  return result;
}

void documents_state::look_for(awaited_version x) {
  constexpr auto pause = std::chrono::milliseconds{5};
  const auto time_left = x.what.until - context_->clock->now();
  if (time_left < pause) {
    x.done.deliver(caf::ok_atom_v);
    return;
  }
  const auto found
    = [this, x, pause](const std::vector<registry::view_entry>& all) mutable {
        const auto is_it = [&x](const registry::view_entry& y) {
          return y.owner.is_catalog() && y.written.number >= x.what.version;
        };
        if (std::ranges::any_of(all, is_it))
          x.done.deliver(caf::ok_atom_v);
        else if (awaited_.push_back(x); awaited_.size() == 1)
          context_->clock->after(self_, pause, caf::update_atom_v);
      };
  self_
    ->request(
      locator_->get<registry::registry_actor>(), time_left,
      registry::lookup{registry::entry_kind::config, x.what.name})
    .then(found, [x](const error& why) mutable { x.done.deliver(why); });
}

void documents_state::look_for_awaited() {
  for (auto& x : std::exchange(awaited_, {}))
    look_for(std::move(x));
}

documents_actor::behavior_type make_documents(
  documents_actor::stateful_pointer<documents_state> self,
  const actors::actor_context* context, parts::locator* locator) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, *locator);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::get_atom, const std::string& document) {
      return state->version_of(document);
    },
    [state](caf::join_atom) { return state->await_rules(); },
    [state](const await_document& x) { return state->on(x); },
    [state](caf::update_atom) { state->look_for_awaited(); },
    [state](const document_applied& x) { state->on(x); },
    [state](caf::get_atom) { state->read_catalog(); },
    [state](caf::flush_atom, std::uint64_t number) { state->stored(number); },
    [state](caf::tick_atom) { state->end_wait(); }};
}

} // namespace troupe::router
