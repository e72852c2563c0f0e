#include "cluster/link/first_version.hpp"

namespace troupe::cluster {

bool is_of_7d9aa6a(const refuse& x) {
  return x.code == ec::version_mismatch
         && x.why.starts_with("link versions 1 to 1 are spoken here");
}

error node_of_7d9aa6a() {
  return fail(
    ec::version_mismatch,
    "a node of release 7d9aa6a cannot work with nodes and shells of a later one; stop all "
    "its nodes, and start each with the later program and the same data directory "
    "(docs/operate/upgrading.md); until then, use the shell of 7d9aa6a");
}

error explain_unknown_type(std::string_view type, error unknown) {
  if (unknown != ec::not_remotable || !type.starts_with("troupe.apps.v1."))
    return unknown;
  return fail(
    ec::version_mismatch, "a shell or program of release 7d9aa6a cannot work with a node "
                          "of a later one; use the program that the node runs");
}

} // namespace troupe::cluster
