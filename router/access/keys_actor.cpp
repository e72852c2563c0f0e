#include "router/access/keys_actor.hpp"

#include "actors/base/bytes.hpp"
#include "cluster/keys/issuer_file.hpp"
#include "cluster/keys/kept_keys.hpp"

#include <utility>

namespace troupe::router {

namespace {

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
    auto issuers = cluster::parse_issuer_file(text, std::string{name});
    if (!issuers)
      return std::move(issuers.error());
    to.gate->issuers_are(std::move(*issuers));
  } else {
    revoked.read(text);
  }
  return {};
}

error replace_cluster_key(
  const cluster::key_file_path& files, const std::string& text, cluster::tls_keys& keys,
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
  if (auto why = cluster::keep_keys(files.data_dir, *keys.keys(), *ring))
    return why;
  // With a current file, the node can return after it has lost its data directory.
  if (
    auto why = files.path.empty() ? error{} : cluster::replace_key_file(files.path, text))
    log.info(
      "the key file stays as it is; the data directory has the new keys", "why", why);
  keys.replace(std::move(*ring));
  return {};
}

bool has_no_rights_file(disk& files) {
  const auto text = read_file(files, std::string{rights_document.name}, file_bytes_max);
  return !text && text.error() == ec::not_found;
}

/// Most starts find the same text, and so need no room on the disk.
error store_text(disk& files, const parts::document_text& x) {
  const auto found = read_file(files, x.name, file_bytes_max);
  if (
    found ? as_text(*found) == x.text : found.error() == ec::not_found && x.version == 0)
    return {};
  return replace_file(files, x.name, as_bytes(x.text));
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
  cluster::tls_keys* keys, const client_checks& checks, bool is_founder) {
  actors::install_defaults(self, context);
  if (is_founder && has_no_rights_file(*files.data))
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
      // No command deletes these documents, so the catalog has lost it. The stored one stays.
      if (x.version == 0 && read_file(*files.data, x.name, file_bytes_max))
        return x.done({});
      const auto wrong = use_text(x.name, x.text, checks, keys->revoked());
      x.done(wrong);
      if (wrong)
        return;
      if (auto why = store_text(*files.data, x)) {
        context->log.error(
          "a text about keys cannot be stored", "name", x.name, "why", why);
        self->quit(std::move(why));
      }
    }};
}

} // namespace troupe::router
