#include "storage/sickness/symptom.hpp"

#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"

#include <fmt/format.h>

namespace troupe::sickness {

namespace {

const char* pattern_of(cause x) {
  switch (x) {
    case cause::sync_hangs:
      return "The disk of {node} hangs on writes. Check the device and its file system.";
    case cause::load_hangs:
      return "The disk of {node} hangs on reads. Check the device and its file system.";
    case cause::little_cpu:
      return "{node} lacks CPU time: its timers are {own} late, and those of its peers "
             "{usual}. Check its CPU quota, swapping, and other programs on its machine.";
    case cause::link_cut:
      return "The link between {node} and {peers} is cut, while other nodes reach both ends. "
             "Check the routes and firewalls between them.";
    case cause::link_breaks:
      return "The link between {node} and {peers} keeps breaking ({why}). Check the network "
             "for lost packets, and for an MTU that lets only small packets pass.";
    case cause::link_slow:
      return "The link between {node} and {peers} is slow: a round trip takes {own}, and "
             "{usual} from other nodes. Check the network and the load of the machine.";
    case cause::slow_syncs:
      return "The disk of {node} is slow: a sync takes {own}, and {usual} on its peers. "
             "Check the device, and what else uses it.";
    case cause::slow_loads:
      return "The disk of {node} is slow: reading rows takes {own}, and {usual} on its "
             "peers. Check the device, and what else uses it.";
    case cause::merges_behind:
      return "The merges of {node} are behind: a flush waits {own}, and at most {usual} on "
             "its peers. Give it more CPU time or a faster disk, or write less.";
    case cause::applier_stalls:
      return "{node} stalls in applying writes: a batch takes {own}, and at most {usual} on "
             "its peers. Give it more CPU time or a faster disk, or write less.";
  }
  return "{node} is sick.";
}

std::string cause_and_remedy(const symptom& x, const std::string& node) {
  return fmt::format(
    fmt::runtime(pattern_of(x.what)), fmt::arg("node", node),
    fmt::arg("own", parts::readable_seconds(to_seconds(x.own))),
    fmt::arg("usual", parts::readable_seconds(to_seconds(x.usual))),
    fmt::arg("peers", join(x.peers, ", ")), fmt::arg("why", x.why));
}

} // namespace

std::string describe(const symptom& x, const std::string& node) {
  return fmt::format(
    "{} {} leaves its masterships to healthy nodes until it has been well for a while.",
    cause_and_remedy(x, node), node);
}

std::string describe_recovery(const symptom& last, const std::string& node) {
  return fmt::format(
    "{} has no symptom any more, and leads again if that lasts. It had reported: {}",
    node, cause_and_remedy(last, node));
}

} // namespace troupe::sickness
