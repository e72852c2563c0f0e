#include "apps/base/connection.hpp"
#include "apps/base/key_command.hpp"
#include "apps/shell/subcommands.hpp"
#include "cluster/authority/authority.hpp"
#include "cluster/keys/own_keys.hpp"
#include "router/http/client_tls.pb.h"

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <memory>

namespace troupe::apps {

namespace {

struct root_request {
  actors::address node{"127.0.0.1", 7400};
  std::chrono::milliseconds deadline{5'000};
  bool fingerprint = false;
};

using root_reply = router::v1::RootCertificateQuery::Reply;

/// The link proves that the node belongs to the cluster of the key, so its answer can be trusted.
expected<root_reply> ask_for_root(const root_request& x) {
  auto client = connection{};
  if (auto why = client.connect(to_string(x.node), x.deadline))
    return why;
  auto reply = client.ask(router::v1::RootCertificateQuery{}, x.deadline);
  if (reply && !reply->in_use())
    std::cerr
      << "The node at " << to_string(x.node)
      << " does not use this root: it needs tls.automatic, and no tls.certificates.\n";
  return reply;
}

expected<root_reply> find_root(const root_request& x) {
  const auto keys = cluster::keys_of_environment();
  if (!keys)
    return keys.error();
  if (!*keys)
    return fail(
      ec::invalid_argument,
      "name the file of the cluster key or of your own with --key-file, or set TROUPE_KEY");
  const auto ring = (*keys)->keys();
  if (!ring->is_of_node())
    return ask_for_root(x);
  const auto authority = cluster::certificate_authority{ring->authority()};
  auto result = root_reply{};
  result.set_pem(authority.root_pem());
  result.set_fingerprint(authority.fingerprint());
  return result;
}

expected<int> print_root(const root_request& x) {
  const auto root = find_root(x);
  if (!root)
    return root.error();
  std::cout << (x.fingerprint ? root->fingerprint() + "\n" : root->pem()) << std::flush;
  if (!std::cout)
    return fail(ec::system, "cannot write the certificate");
  return EXIT_SUCCESS;
}

} // namespace

app_command key_ca_command() {
  auto request = std::make_shared<root_request>();
  return {
    .name = "ca",
    .about = "print the root of the certificates that the nodes make",
    .flags
    = {key_file_flag(),
       {"--connect", "HOST:PORT", "link address of a node", &request->node},
       {"--timeout", "TIME", "time to wait for each answer", &request->deadline},
       {"--fingerprint", "", "print only its SHA-256, as browsers show it",
        &request->fingerprint}},
    .run = [request] { return print_root(*request); },
    .details = "With the cluster key it needs no node. With any other key it asks one.\n"
               "docs/operate/certificates.md says how clients use the root."};
}

} // namespace troupe::apps
