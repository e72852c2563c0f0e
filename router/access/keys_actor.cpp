#include "router/access/keys_actor.hpp"

#include "actors/base/bytes.hpp"
#include "cluster/keys/issuer_file.hpp"
#include "cluster/keys/kept_keys.hpp"
#include "cluster/keys/own_keys.hpp"
#include "router/access/access_commands.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"

#include <chrono>
#include <utility>
#include <vector>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto read_deadline = duration{5s};
constexpr auto file_bytes_max = std::size_t{1} << 20;

/// Applies a text of the catalog.
error use_text(
  std::string_view name, std::string_view text, const client_checks& to,
  cluster::revocations& revoked) {
  if (name == rights_document.name) {
    auto rights = actors::rights_list::parse(text);
    if (!rights)
      return std::move(rights.error());
    to.rights->replace(std::move(*rights));
  } else if (name == issuers_document.name) {
    auto issuers = parse_issuer_file(text, std::string{name});
    if (!issuers)
      return std::move(issuers.error());
    to.gate->issuers_are(std::move(*issuers));
  } else {
    revoked.read(text);
  }
  return {};
}

error replace_cluster_key(
  const key_file_path& files, const std::string& text, cluster::tls_keys& keys,
  const logger& log) {
  auto ring = cluster::key_ring::parse(text);
  if (!ring)
    return std::move(ring.error());
  if (!ring->is_of_node())
    return fail(ec::invalid_argument, "this is no cluster key");
  // Nobody who uses the present key may be locked out.
  if (!ring->accepts({.cluster_key = keys.keys()->cluster_keys().front()}))
    return fail(
      ec::wrong_state,
      "this key file is out of date; use the one that 'troupe key rotate' wrote last");
  if (auto why = keep_keys(files.data_dir, *keys.keys(), *ring))
    return why;
  // With a current file, the node can return after it has lost its data directory.
  if (auto why = files.path.empty() ? error{} : replace_key_file(files.path, text))
    log.info(
      "the key file stays as it is; the data directory has the new keys", "why", why);
  keys.replace(std::move(*ring));
  return {};
}

/// A node without this file has never had the catalog.
bool has_no_rights_file(disk& files) {
  const auto text = read_file(files, std::string{rights_document.name}, file_bytes_max);
  return !text && text.error() == ec::not_found;
}

/// Reads from the catalog what a new node does not know yet. The rights come last, because
/// until then nobody has any.
void read_texts(
  keys_actor::pointer self, disk* files, const client_checks& to,
  cluster::revocations* revoked, const router::data_client_actor& catalog,
  std::vector<std::string_view> names) {
  if (names.empty() || !has_no_rights_file(*files)) // The registry was faster.
    return;
  const auto request = router::read_catalog(
    storage::catalog_get{std::string{names.front()}}, read_deadline);
  router::ask_data(
    self, catalog, request, [=](const expected<router::data_reply>& x) mutable {
      if (const auto found = router::catalog_reply_of(x);
          found && has_no_rights_file(*files)) {
        const auto text = found->entries.empty() ? "" : found->entries[0].value;
        // A text that cannot be used permits nothing, as in `load_checks`.
        if (use_text(names.front(), text, to, *revoked))
          return;
        names.erase(names.begin());
      }
      read_texts(self, files, to, revoked, catalog, std::move(names));
    });
}

} // namespace

error load_revocations(disk& files, cluster::revocations& to) {
  const auto text = read_file(files, std::string{revoked_keys}, file_bytes_max);
  if (text)
    to.read(as_text(*text));
  return text || text.error() == ec::not_found ? error{} : text.error();
}

error load_checks(disk& files, const client_checks& to) {
  auto unused = cluster::revocations{};
  for (const auto name : {rights_document.name, issuers_document.name}) {
    const auto text = read_file(files, std::string{name}, file_bytes_max);
    if (!text && text.error() == ec::not_found) {
      if (name == rights_document.name) // See `make_keys`.
        to.rights->replace(*actors::rights_list::parse("*"));
      continue;
    }
    if (auto why = text ? use_text(name, as_text(*text), to, unused) : text.error()) {
      to.rights->replace(*actors::rights_list::parse("*"));
      return why;
    }
  }
  return {};
}

keys_actor::behavior_type make_keys(
  keys_actor::pointer self, const actors::actor_context* context, const keys_files& files,
  cluster::tls_keys* keys, const client_checks& checks,
  const router::data_client_actor& catalog) {
  actors::install_defaults(self, context);
  if (catalog)
    read_texts(
      self, files.data, checks, &keys->revoked(), catalog,
      {revoked_keys, issuers_document.name, rights_document.name});
  else if (has_no_rights_file(*files.data))
    checks.rights->replace({});
  return {
    [=](caf::put_atom, const std::string& text) -> caf::result<caf::ok_atom> {
      if (auto why = replace_cluster_key(files.keys, text, *keys, context->log))
        return why;
      context->log.info(
        "cluster key replaced", "in_use", keys->keys()->cluster_keys()[0]);
      return caf::ok_atom_v;
    },
    [=](const parts::document_text& x) {
      const auto wrong = use_text(x.name, x.text, checks, keys->revoked());
      x.done(wrong);
      if (wrong)
        return;
      if (auto why = replace_file(*files.data, x.name, as_bytes(x.text))) {
        context->log.error(
          "a text about keys cannot be stored", "name", x.name, "why", why);
        self->quit(std::move(why));
      }
    }};
}

} // namespace troupe::apps
