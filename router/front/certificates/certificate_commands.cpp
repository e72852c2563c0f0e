#include "router/front/certificates/certificate_commands.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/journal_note.hpp"
#include "router/data/catalog_access.hpp"
#include "router/front/certificates/admin.pb.h"
#include "router/front/certificates/manager_io.hpp"
#include "router/front/certificates/upkeep.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

namespace api = certificates::v1;

// Long enough for an election.
constexpr auto certificate_deadline = duration{std::chrono::seconds{5}};

constexpr auto host_flag = std::string_view{"--host"};

// -- the catalog

sealer sealer_of_node(const parts::rpc_context& in) {
  auto result = sealer{};
  if (const auto* keys = in.get<cluster::tls_keys*>())
    result.use(keys->keys()->authority());
  return result;
}

/// Passes all entries about certificates to `then`, or answers with the error.
template <class Query, class Then>
void with_entries(
  const parts::rpc_context& in, const parts::answer<Query>& to, Then then) {
  const auto by_key = [then](const catalog_access::entries& found) {
    auto all = tls_entries{};
    for (const auto& x : found)
      all.emplace(x.key, x);
    then(all);
  };
  catalog_access{in, certificate_deadline}.list(
    std::string{tls_entries_prefix}, or_fail(to, by_key));
}

/// Performs a change, tells the journal, and answers with `reply`.
template <class Query>
void change_certificate(
  const parts::rpc_context& in, const storage::catalog_command& change,
  const std::string& text, const std::string& author, const typename Query::Reply& reply,
  const parts::answer<Query>& to) {
  catalog_access{in, certificate_deadline}.write(
    tls_entries_prefix, change, [=](const catalog_written& x) {
      if (x.why)
        return to.fail(x.why);
      parts::note(
        in, {.kind = "front",
             .text = text,
             .author = parts::author_of(in, author),
             .subject = reply.certificate().name()});
      to(reply);
    });
}

// -- rpcs

api::Certificate certificate_row(const known_certificate& x) {
  auto result = api::Certificate{};
  result.set_name(x.name);
  result.set_source(std::string{to_string(x.source)});
  result.set_problem(x.problem);
  if (x.summary) {
    for (const auto& host : x.summary->hosts)
      result.add_hosts(host);
    result.set_expires(x.summary->ends);
    result.set_issuer(x.summary->issuer);
    result.set_fingerprint(x.summary->fingerprint);
  }
  return result;
}

void list_certificates(
  const parts::rpc_context& in, const api::CertificatesQuery&,
  const parts::answer<api::CertificatesQuery>& to) {
  with_entries(in, to, [in, to](const tls_entries& entries) {
    auto reply = api::CertificatesQuery::Reply{};
    const auto seals = sealer_of_node(in);
    for (const auto& each : entries)
      if (const auto known = describe_entry(each.second, seals))
        *reply.add_certificates() = certificate_row(*known);
    if (const auto* manager = in.get<certificate_manager*>())
      for (const auto& x : manager->of_files())
        *reply.add_certificates() = certificate_row(x);
    to(std::move(reply));
  });
}

expected<actors::tls_identity>
identity_to_add(const api::AddCertificate& x, std::int64_t now) {
  const auto wrong
    = [](const std::string& why) { return fail(ec::invalid_argument, why); };
  if (x.files_size() < 1 || x.files_size() > 2)
    return wrong("a certificate needs one or two files");
  auto texts = std::vector<actors::pem_text>{
    {x.files_size() == 1 ? "the file" : "the first file", x.files(0)}};
  if (x.files_size() == 2)
    texts.push_back({"the second file", x.files(1)});
  auto all = actors::identities_in(texts);
  if (!all)
    return wrong(sentence_of(all.error()));
  if (all->size() > 1 && all->front().chain != all->back().chain)
    return wrong("both files have a certificate; add one at a time");
  auto& result = all->front();
  if (const auto context = actors::make_tls_context(result); !context)
    return wrong(sentence_of(context.error()));
  if (result.summary.hosts.empty())
    return wrong(
      "the certificate has no DNS name (subjectAltName), so no host would get it");
  if (result.summary.ends < now)
    return wrong("the certificate has expired at " + utc_text(result.summary.ends));
  return std::move(result);
}

void add_certificate(
  const parts::rpc_context& in, const api::AddCertificate& x,
  const parts::answer<api::AddCertificate>& to) {
  const auto now = unix_seconds(in.node->context.clock->wall_time());
  const auto identity = identity_to_add(x, now);
  if (!identity)
    return to.fail(identity.error());
  const auto& summary = identity->summary;
  const auto& name = summary.hosts.front();
  const auto key = certificate_key(added_prefix, name);
  const auto value = encode_record(certificate_record{
    name, identity->chain, sealer_of_node(in).seal(key, identity->key), summary.begins,
    summary.ends});
  auto reply = api::AddCertificate::Reply{};
  *reply.mutable_certificate()
    = certificate_row({certificate_source::added, name, summary});
  if (summary.begins > now)
    reply.add_warnings("the certificate is not valid before " + utc_text(summary.begins));
  if (in.get<cluster::tls_keys*>() == nullptr)
    reply.add_warnings(
      "the cluster has no key, so everybody who reaches it can read the private key");
  const auto text = fmt::format(
    "added a certificate for {}, valid until {}", name, utc_text(summary.ends));
  with_entries(in, to, [=, author = x.author()](const tls_entries& entries) {
    if (const auto why = check_room(entries, key, value.size()))
      return to.fail(why);
    change_certificate(in, storage::catalog_put{key, value, {}}, text, author, reply, to);
  });
}

/// Prefers the certificate with this name to one that has it as a further host, and an added one
/// to one from ACME.
const storage::catalog_entry*
entry_for_host(const tls_entries& entries, const std::string& host) {
  for (const auto prefix : {added_prefix, automatic_prefix})
    if (const auto* found = find_or_null(entries, certificate_key(prefix, host)))
      return found;
  const auto seals = sealer{};
  for (const auto& each : entries)
    if (const auto known = describe_entry(each.second, seals);
        known && known->summary && has_element(known->summary->hosts, host))
      return &each.second;
  return nullptr;
}

void remove_certificate(
  const parts::rpc_context& in, const api::RemoveCertificate& x,
  const parts::answer<api::RemoveCertificate>& to) {
  with_entries(in, to, [=](const tls_entries& entries) {
    const auto* found = entry_for_host(entries, lower_case(x.host()));
    if (found == nullptr)
      return to.fail(fail(
        ec::not_found,
        "the catalog has no certificate for '" + x.host() + "'; see 'certificate list'"));
    auto reply = api::RemoveCertificate::Reply{};
    *reply.mutable_certificate()
      = certificate_row(*describe_entry(*found, sealer_of_node(in)));
    change_certificate(
      in, storage::catalog_delete{found->key, found->version},
      "removed the certificate for " + reply.certificate().name(), x.author(), reply, to);
  });
}

void renew_certificate(
  const parts::rpc_context& in, const api::RenewCertificate& x,
  const parts::answer<api::RenewCertificate>& to) {
  with_entries(in, to, [=](const tls_entries& entries) {
    const auto found
      = entries.find(certificate_key(automatic_prefix, lower_case(x.host())));
    auto record = certificate_record{};
    if (found == entries.end() || !decode_record(found->second.value, record))
      return to.fail(fail(
        ec::not_found, "nothing was ordered by ACME for '" + x.host()
                         + "'; its site needs tls = \"auto\""));
    const auto& entry = found->second;
    record.renews_now = true;
    record.retry_at = unix_seconds(in.node->context.clock->wall_time());
    auto reply = api::RenewCertificate::Reply{};
    *reply.mutable_certificate()
      = certificate_row(*describe_entry(entry, sealer_of_node(in)));
    change_certificate(
      in,
      storage::catalog_put{
        entry.key, encode_record(record), storage::has_version{entry.version}},
      "asked for a new certificate for " + record.name, x.author(), reply, to);
  });
}

// -- the command

parts::shown
view_certificates(const api::CertificatesQuery::Reply& all, const parts::invocation&) {
  auto table = parts::empty_table("no certificates");
  for (const auto& x : all.certificates()) {
    table.add(
      {{"NAME", x.name(), x.problem().empty() ? parts::tone::plain : parts::tone::bad},
       {"SOURCE", x.source()},
       {"EXPIRES", x.has_expires() ? utc_text(x.expires()) : "-"},
       {"HOSTS", join(x.hosts(), " ")}});
    if (!x.problem().empty())
      table.notes.push_back({x.name() + ": " + x.problem(), parts::tone::bad});
  }
  return {parts::to_json_array(all.certificates()), std::move(table)};
}

/// Asks for a change, and shows a sentence that ends with the name of the certificate.
template <class Query>
void run_certificate_change(
  const parts::rpc_context& in, const parts::invocation& x, Query query,
  const char* sentence, const parts::receiver<parts::shown>& to) {
  query.set_author(x.user);
  if constexpr (requires { query.host(); })
    query.set_host(x.value_of(host_flag));
  in.ask(query, [to, sentence](const expected<typename Query::Reply>& reply) {
    if (!reply)
      return to(reply.error());
    auto table = parts::one_line(sentence + reply->certificate().name());
    if constexpr (std::same_as<Query, api::AddCertificate>)
      for (const auto& each : reply->warnings())
        table.notes.push_back({"warning: " + each, parts::tone::warning});
    to(parts::shown{parts::to_json(*reply), std::move(table)});
  });
}

error run_certificate(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  const auto& action = x.arguments.front();
  const auto has_files = x.arguments.size() > 1;
  const auto has_host = x.has_flag(host_flag);
  if (action == "list" && !has_files && !has_host)
    return parts::showing<api::CertificatesQuery>(view_certificates)(in, x, to);
  if (action == "add" && has_files && !has_host) {
    auto query = api::AddCertificate{};
    for (auto i = std::size_t{1}; i < x.arguments.size(); ++i)
      query.add_files(x.arguments[i]);
    run_certificate_change(in, x, query, "added the certificate for ", to);
  } else if (action == "remove" && !has_files && has_host) {
    run_certificate_change(
      in, x, api::RemoveCertificate{}, "removed the certificate for ", to);
  } else if (action == "renew" && !has_files && has_host) {
    run_certificate_change(
      in, x, api::RenewCertificate{}, "a node will order a new certificate for ", to);
  } else {
    return fail(
      ec::invalid_argument,
      "use 'list', 'add FILE [KEY]', 'remove --host HOST' or 'renew --host HOST'");
  }
  return {};
}

} // namespace

std::vector<parts::rpc> certificate_rpcs() {
  auto add = parts::answering(add_certificate);
  // The log must not have the private key. The journal names the certificate.
  add.print = [](const std::string&) { return std::string{}; };
  return {
    parts::read_only(list_certificates), std::move(add),
    parts::answering(remove_certificate), parts::answering(renew_certificate)};
}

parts::command certificate_command() {
  return {
    .name = "certificate",
    .parameters
    = {{"ACTION", "", true}, {"FILE", actors::file_parameter}, {"KEY", actors::file_parameter}},
    .flags = {{host_flag, "HOST"}},
    .about = "show or change the certificates of the load balancer on all nodes",
    .details
    = "certificate list                lists those of the catalog and of this node's files\n"
      "certificate add FILE [KEY]      adds or replaces one; the files are in PEM\n"
      "certificate remove --host HOST  removes one from the catalog\n"
      "certificate renew --host HOST   orders one by ACME now\n"
      "Changes apply to new connections. No command shows a private key.",
    .effect = parts::command_effect::cluster,
    .run = run_certificate};
}

} // namespace troupe::router::front
