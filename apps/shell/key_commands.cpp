#include "actors/base/config.hpp"
#include "actors/base/text.hpp"
#include "apps/base/connection.hpp"
#include "apps/base/key_command.hpp"
#include "apps/inject/members.hpp"
#include "apps/shell/subcommands.hpp"
#include "apps/shell/text_table.hpp"
#include "cluster/authority/authority.hpp"
#include "cluster/keys/own_keys.hpp"
#include "router/access/admin.pb.h"
#include "router/http/client_tls.pb.h"
#include "storage/shards/admin.pb.h"
#include "storage/shards/shard_rows_wire.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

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

/// Finds all nodes that have the cluster key, before one of them gets another.
struct key_holders {
  struct running_node {
    cluster::v1::MemberRow row;
    v1::KeyUsersQuery::Reply keys;
  };

  std::vector<running_node> running;
  /// The names of those that have died, were stopped, or have replicas and are not known. They
  /// may return. Not among them are nodes that have left for good, or were replaced.
  std::vector<std::string> absent;
};

/// The names of all nodes that may need the key again, whether they run or not.
expected<std::set<std::string>>
names_of_holders(admin_client& client, duration deadline) {
  const auto listed = client.ask(cluster::v1::MembersQuery{}, deadline);
  if (!listed)
    return listed.error();
  const auto plan = client.ask(storage::v1::PlanQuery{}, deadline);
  if (!plan)
    return plan.error();
  const auto shards = client.ask(storage::v1::ShardsQuery{}, deadline);
  if (!shards)
    return shards.error();
  auto result = std::set<std::string>{};
  for (const auto& row : listed->members())
    if (std::ranges::count(plan->retired(), row.id()) == 0)
      result.insert(row.name());
  // Membership forgets a node that is down when all others restart.
  for (const auto& shard : shards->shards())
    for (const auto& replica : shard.replicas())
      if (replica.state() == "unknown")
        result.insert(storage::plain_node_name(replica));
  return result;
}

/// Asks each member. Fails if one that should be running does not answer.
/// @param all the members of the node that `client` is connected to.
expected<key_holders>
find_key_holders(admin_client& client, const members& all, duration deadline) {
  auto names = names_of_holders(client, deadline);
  if (!names)
    return names.error();
  auto result = key_holders{};
  auto silent = std::vector<std::pair<cluster::v1::MemberRow, error>>{};
  for (const auto& row : all.rows()) {
    if (row.state() == "dead")
      continue;
    auto reply = all.ask(row, v1::KeyUsersQuery{});
    if (!reply) {
      silent.emplace_back(row, reply.error());
      continue;
    }
    result.running.push_back({row, std::move(*reply)});
    names->erase(row.name());
  }
  // A node that was replaced a moment ago still counts as alive. Its successor has its address.
  for (const auto& each : silent)
    if (std::ranges::none_of(result.running, [&](const key_holders::running_node& x) {
          return x.row.name() == each.first.name() && x.row.link() == each.first.link();
        }))
      return each.second;
  result.absent = {names->begin(), names->end()};
  std::ranges::sort(result.absent, parts::natural_less);
  return result;
}

struct key_request {
  actors::address node{"127.0.0.1", 7400};
  std::chrono::milliseconds deadline{5'000};
  bool force = false;
  bool undo = false;
  std::string out; ///< The file to work on, if the present one is read-only.
  bool new_authority = false;
  std::vector<std::string> without; ///< Nodes that may be down.
};

// Longer than the pauses after which nodes check the keys of their clients again.
constexpr auto idle_seconds_min = std::int64_t{12};

/// By name and cluster key.
using key_users = std::map<std::pair<std::string, std::string>, v1::KeyUser>;

expected<members> members_at(const key_request& x, admin_client& client) {
  if (auto why = client.connect(to_string(x.node), x.deadline))
    return why;
  auto all = members::of(client, x.deadline);
  if (all && all->rows().empty())
    return fail(
      ec::wrong_state,
      "the node at " + to_string(x.node) + " has not joined its cluster yet");
  return all;
}

expected<key_users> users_of(const key_request& x) {
  auto client = connection{};
  const auto all = members_at(x, client);
  if (!all)
    return all.error();
  const auto holders = find_key_holders(client, *all, x.deadline);
  if (!holders)
    return holders.error();
  auto result = key_users{};
  for (const auto& node : holders->running) {
    for (const auto& user : node.keys.users()) {
      const auto place = std::pair{user.name(), user.cluster_key()};
      const auto [known, is_new] = result.try_emplace(place, user);
      if (!is_new && user.idle_seconds() < known->second.idle_seconds())
        known->second = user;
    }
  }
  return result;
}

/// Fails if a node could not get a new key.
error check_holders(const key_request& x, const key_holders& all) {
  auto down = all.absent;
  std::erase_if(down, [&](const std::string& name) {
    return x.force || std::ranges::count(x.without, name) > 0;
  });
  if (!down.empty())
    return fail(
      ec::unreachable,
      fmt::format(
        "{} {} down, and could not return with the old key; start {} first. With --without {}, "
        "the others get the new key, and you copy the file",
        fmt::join(down, ", "), down.size() == 1 ? "is" : "are",
        down.size() == 1 ? "it" : "them", fmt::join(down, " --without ")));
  for (const auto& node : all.running)
    if (!node.keys.cannot_replace().empty())
      return fail(ec::wrong_state, node.row.name() + ": " + node.keys.cannot_replace());
  return {};
}

/// Gives the key file to all members, and to those that join meanwhile. Changes none if one of
/// them could not get it. `left_out` becomes the nodes that are down.
error give_to_all(
  const key_request& x, const std::string& file, std::set<std::string>& left_out) {
  auto client = connection{};
  auto command = v1::ReplaceClusterKey{};
  command.set_key_file(file);
  auto given = std::set<std::string>{};
  for (auto is_complete = false; !is_complete;) {
    is_complete = true;
    const auto all = members_at(x, client);
    if (!all)
      return all.error();
    const auto holders = find_key_holders(client, *all, x.deadline);
    if (!holders)
      return holders.error();
    if (auto why = check_holders(x, *holders))
      return why;
    left_out = {holders->absent.begin(), holders->absent.end()};
    for (const auto& node : holders->running) {
      if (given.contains(node.row.id()))
        continue;
      if (const auto reply = all->ask(node.row, command); !reply)
        return reply.error();
      given.insert(node.row.id());
      is_complete = false;
    }
  }
  return {};
}

std::string date_of(std::int64_t seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  auto parts = std::tm{};
  auto text = std::array<char, 32>{};
  ::gmtime_r(&time, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), "%F %TZ", &parts)};
}

expected<int> list(const key_request& x) {
  const auto found = users_of(x);
  if (!found)
    return found.error();
  auto table = parts::empty_table("nobody has connected with a key of their own");
  for (const auto& [place, user] : *found)
    table.add(
      {{"NAME", user.name()},
       {"ROLE", user.role()},
       {"ISSUED", date_of(user.issued())},
       {"EXPIRES", user.expires() > 0 ? date_of(user.expires()) : "never"},
       {"CLUSTER KEY", user.cluster_key()},
       {">IDLE", to_text(std::chrono::seconds{user.idle_seconds()})}});
  std::cout << shell::render_table(table, false);
  return EXIT_SUCCESS;
}

/// Fails if somebody would be locked out without the former cluster key.
error check_unused(
  const key_request& x, const std::string& used, const std::string& former) {
  const auto found = users_of(x);
  if (!found)
    return found.error();
  auto names = std::vector<std::string>{};
  for (const auto& [place, user] : *found) {
    const auto has_new_key = found->contains({user.name(), used});
    if (
      user.cluster_key() == former
      && (!has_new_key || user.idle_seconds() < idle_seconds_min))
      names.push_back(user.name());
  }
  if (names.empty())
    return {};
  return fail(
    ec::wrong_state,
    "all nodes use the new key, but still accept the old one, because these still use it: "
      + join(names, ", ")
      + ". Make new keys for them with 'troupe key make', or revoke theirs, and finish. "
        "--force ends the old keys now");
}

/// The file may be that of a node, which has written it already, with comments that it needs.
error store_step(const std::string& path, const std::string& text) {
  const auto keys = cluster::load_keys(path);
  return keys && (*keys)->keys()->file() == text ? error{}
                                                 : cluster::replace_key_file(path, text);
}

/// Copies the present key to `out`, unless an interrupted run has done so, and connects with that
/// file from now on.
error continue_in(const std::string& out) {
  const auto keys = cluster::keys_of_environment();
  if (!keys)
    return keys.error();
  if (!*keys || !(*keys)->keys()->is_of_node())
    return fail(
      ec::invalid_argument,
      "name the file of the cluster key with --key-file, or set TROUPE_KEY");
  const auto why = cluster::create_key_file(out, (*keys)->keys()->file());
  return why && why != ec::already_exists ? why : key_file_flag().into.read(out);
}

/// Replaces the key file on all nodes, step by step. The file `path` says how far this has come.
expected<int> rotate_in(const std::string& path, const key_request& x) {
  auto left_out = std::set<std::string>{};
  for (auto is_first = true;; is_first = false) {
    const auto keys = cluster::load_keys(path);
    if (!keys)
      return keys.error();
    const auto ring = (*keys)->keys();
    if (!ring->is_of_node())
      return fail(ec::invalid_argument, path + " has no cluster key");
    const auto known = ring->cluster_keys();
    const auto goes_back = x.undo && is_first;
    // An earlier run may have been interrupted before all nodes had this file, or before the
    // file had the key that some nodes accept.
    if (is_first && (known.size() > 1 || x.undo))
      if (auto why = give_to_all(x, ring->file(), left_out))
        return why;
    if (goes_back && known.size() == 1)
      break;
    const auto random = cluster::random_key();
    if (!random)
      return random.error();
    auto next = goes_back ? ring->undo_file() : ring->next_file(*random);
    const auto is_last = cluster::key_ring::parse(next)->cluster_keys().size() == 1;
    if (is_last && x.new_authority)
      next = cluster::key_ring::parse(next)->with_new_authority().file();
    if (is_last && !x.force)
      if (auto why = check_unused(x, known[0], known[1]))
        return why;
    if (auto why = give_to_all(x, next, left_out))
      return why;
    if (auto why = store_step(path, next))
      return why;
    if (is_last)
      break;
  }
  std::cout
    << (left_out.empty() ? "all" : "the running") << " nodes use the cluster key in "
    << path << ", and accept no other"
    << "\nCopy this file to nodes that do not run now, and over all other copies.\n";
  for (const auto& name : left_out)
    std::cout << name
              << " is down and was left out: it cannot return without this file.\n";
  if (x.new_authority)
    std::cout << "Clients need the new root certificate, which 'troupe key ca' prints.\n";
  else if (!x.undo)
    std::cout
      << "With tls.automatic, the old key can still sign certificates. If somebody else "
         "has it, run this again with --new-ca.\n";
  return EXIT_SUCCESS;
}

expected<int> rotate(const key_request& x) {
  if (auto why = x.out.empty() ? error{} : continue_in(x.out))
    return why;
  const auto* path = std::getenv(cluster::key_file_variable);
  if (path == nullptr)
    return fail(
      ec::invalid_argument,
      "name the file of the cluster key with --key-file, or one for the new key with --out");
  if (auto why = cluster::check_key_file_replaceable(path); why == ec::system)
    return fail(
      ec::invalid_argument,
      sentence_of(why) + "; name a file for the new key with --out");
  if (x.undo && x.new_authority)
    return fail(ec::invalid_argument, "--new-ca needs a new key; leave out --undo");
  auto result = rotate_in(path, x);
  const auto keys = cluster::load_keys(path);
  if (result || !keys || !*keys || (*keys)->keys()->cluster_keys().size() < 2)
    return result;
  return fail(
    code_of(result.error()),
    sentence_of(result.error())
      + "\nThe nodes accept two cluster keys now. To finish, run 'troupe key rotate' again with "
        "the same files. To go back to the former key, add --undo.");
}

std::vector<app_flag> flags_of(key_request& x) {
  return {
    key_file_flag(),
    {"--connect", "HOST:PORT", "link address of a node", &x.node},
    {"--timeout", "TIME", "time to wait for each answer", &x.deadline}};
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

app_command key_list_command() {
  auto request = std::make_shared<key_request>();
  return {
    .name = "list",
    .about = "list who uses which key",
    .flags = flags_of(*request),
    .run = [request] { return list(*request); }};
}

app_command key_rotate_command() {
  auto request = std::make_shared<key_request>();
  auto flags = flags_of(*request);
  flags.push_back(
    {"--force", "", "also if somebody still uses an old key, or if a node is down",
     &request->force});
  flags.push_back(
    {"--without",
     "NODE",
     "go on although this node is down; can be repeated",
     {[request](const std::string& name) {
        request->without.push_back(name);
        return error{};
      },
      false, true}});
  flags.push_back(
    {"--out", "FILE", "write the new key there, and leave the key file as it is",
     &request->out});
  flags.push_back(
    {"--undo", "", "go back to the former key, if a replacement was interrupted",
     &request->undo});
  flags.push_back(
    {"--new-ca", "", "also replace the root of the cluster's own certificates",
     &request->new_authority});
  return {
    .name = "rotate",
    .about = "replace the cluster key on all nodes while they run",
    .flags = std::move(flags),
    .run = [request] { return rotate(*request); }};
}

} // namespace troupe::apps
