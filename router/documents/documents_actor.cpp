#include "router/documents/documents_actor.hpp"

#include "actors/base/bytes.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::apps {

namespace {

constexpr auto follow_deadline = std::chrono::seconds{10};

} // namespace

void documents_state::start(
  const actors::actor_context* context, const parts::board& board) {
  context_ = context;
  const auto entries = board.get<registry::registry_actor>();
  const auto documents = board.get<parts::document_list>();
  for (const auto& x : documents.all) {
    auto to = x.apply != nullptr ? x.apply(board) : parts::document_apply{};
    if (!to)
      continue;
    followed_.emplace(x.name, followed{std::move(to), x.shows_use});
    auto wanted = registry::subscribe_entries{
      {registry::entry_kind::config, std::string{x.name}},
      caf::actor_cast<registry::registry_listener>(self_)};
    self_->request(entries, follow_deadline, std::move(wanted))
      .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
  }
}

std::uint64_t documents_state::on(const registry::push& x) {
  const auto self = caf::actor_cast<documents_actor>(self_);
  const auto& document = x.wanted.name;
  for (const auto& change : *x.changes) {
    if (!change.entry.owner.is_catalog() || change.removed)
      continue;
    const auto version = change.entry.written.number;
    followed_.at(document).apply(parts::document_text{
      document, std::string{as_text(change.entry.value)}, version,
      [self, document, version](const error& why) {
        caf::anon_send(self, document_applied{document, version, why});
      }});
  }
  return x.number;
}

void documents_state::on(const document_applied& x) {
  if (x.why)
    context_->log.error(
      "a new text in the catalog cannot be used; the former one stays", "name", x.name,
      "version", x.version, "why", x.why);
  else
    followed_.at(x.name).used = x.version;
}

std::uint64_t documents_state::version_of(const std::string& document) const {
  const auto found = followed_.find(document);
  return found != followed_.end() && found->second.shows_use ? found->second.used : 0;
}

documents_actor::behavior_type make_documents(
  documents_actor::stateful_pointer<documents_state> self,
  const actors::actor_context* context, const parts::board* board) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, *board);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::get_atom, const std::string& document) {
      return state->version_of(document);
    },
    [state](const document_applied& x) { state->on(x); }};
}

} // namespace troupe::apps
