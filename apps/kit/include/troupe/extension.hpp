/// Hooks with which an app customises calls: balancers, cluster modes (retry policies), filters and
/// types of routing rules. Register a hook under a name, then select it for all nodes in the shell:
///
///     troupe::app{"hello"}.serve<greeter>().filter("tenants", check_tenant)
///
///     n1> service set hello.Greeter filters=tenants
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <troupe/failure.hpp>

namespace troupe {

/// A provider (a node that offers the service) that can get a call.
struct provider_facts {
  std::string name;                         ///< The name of its node.
  std::uint32_t weight = 0;                 ///< Its relative share of the calls.
  std::uint32_t calls = 0;                  ///< In progress, of all callers on this node.
  std::chrono::nanoseconds response_time{}; ///< The average, or else an estimate.
  double failure_ratio = 0;                 ///< From 0 to 1.
};

/// A balancer: returns the index of the provider that gets the call. With an index that is too
/// large, or an exception, the provider is drawn at random. `from` is never empty. Called from
/// several threads at once, for each call.
/// @param key The same for requests whose fields marked as routable are equal; else random.
using pick_provider = std::function<std::size_t(
  const std::vector<provider_facts>& from, std::uint64_t key)>;

/// What a retry policy learns about the attempt that has failed.
struct failed_attempt {
  std::string code;           ///< Why it has failed; see `troupe::code`.
  std::uint32_t attempts = 0; ///< Including this one.
  bool may_have_run = false;  ///< The provider may have executed the call.
  bool idempotent = false;    ///< Executing the method twice is as good as once.
};

/// The decision of a retry policy.
enum class next_step : std::uint8_t {
  fail,  ///< The caller gets the error.
  retry, ///< Another provider is tried, unless the call could then be executed twice.
  reply_empty ///< The caller gets an empty reply.
};

/// A retry policy ("cluster mode"): decides what follows a failed attempt. Called from several
/// threads at once, and perhaps twice for the same attempt. Must not block.
using after_failure = std::function<next_step(const failed_attempt&)>;

/// The caller or the provider of a call, as routing rules see it.
struct call_end {
  std::string service;                                  ///< The name of the service.
  std::string node;                                     ///< The name of its node.
  std::string host;                                     ///< The host of its node.
  std::map<std::string, std::string, std::less<>> tags; ///< The tags of its node.
};

/// A call, as routing rules see it.
struct routed_call {
  std::string method; ///< The name of the called method.
  /// The fields of the request that are marked as routable.
  std::map<std::string, std::string, std::less<>> fields;
  call_end caller; ///< Its service is empty if the call comes from outside.
};

/// A routing predicate: true if `call` may use `provider`. `argument` is configured in the rule.
/// Called from several threads at once, for each call and provider. Must not block.
using keep_provider = std::function<bool(
  const routed_call& call, const call_end& provider, const std::string& argument)>;

/// A call, as filters see it.
struct incoming_call {
  std::string service; ///< The name of the called service.
  std::string method;  ///< The name of the called method.
  std::string caller;  ///< The service, person or program that calls; empty: unknown.
  std::string node;    ///< The calling node.
  std::map<std::string, std::string, std::less<>> attachments; ///< Like gRPC metadata.
};

/// A filter: providers ask it before they execute a call. If it returns a failure, the call ends
/// with it. Called from several threads at once. Must not block.
using check_call = std::function<std::optional<failure>(const incoming_call&)>;

} // namespace troupe
