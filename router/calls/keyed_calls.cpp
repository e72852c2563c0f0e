#include "router/calls/keyed_calls.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/sip_hash.hpp"

namespace troupe::router {

namespace {

std::size_t size_of(const invocation_result& x) {
  return x.content.size() + x.why.size() + x.metadata.size();
}

std::uint64_t credentials_hash(const invocation& x) {
  const auto* found = find_or_null(x.attachments, credentials_attachment);
  return found == nullptr ? 0 : request_hash(*found);
}

} // namespace

bool has_client_key(const invocation& x) {
  return x.keyed && x.from.empty() && !x.attachments.contains("job-run");
}

std::uint64_t request_hash(std::string_view content) { return sip_hash({}, content); }

error key_reused() {
  return fail(
    ec::app_failed,
    "this Idempotency-Key has been used for another request; use a new key for each request",
    "key_reused");
}

keyed_calls::known_call keyed_calls::find(const invocation& x) const {
  // An entrance that lacks the description of the service passes JSON on as it is.
  const auto* first = find_or_null(requests_, x.id);
  if (
    first == nullptr
    || (first->credentials == credentials_hash(x) && (first->form != x.form || first->hash == request_hash(x.content))))
    return find(x.id);
  const auto why = key_reused();
  auto result = invocation_result{.id = x.id, .outcome = outcome::failed};
  result.code = code_of(why);
  result.why = sentence_of(why);
  result.app_code = subject_of(why);
  return {verdict::finished, std::move(result)};
}

void keyed_calls::started(const invocation& x) {
  started(x.id);
  if (has_client_key(x))
    requests_.emplace(
      x.id, first_request{x.form, request_hash(x.content), credentials_hash(x)});
}

keyed_calls::known_call keyed_calls::find(const call_id& x) const {
  const auto* found = find_or_null(calls_, x);
  if (found == nullptr)
    return {};
  return {*found ? verdict::finished : verdict::running, *found};
}

void keyed_calls::started(const call_id& x) {
  const auto is_new = calls_.emplace(x, std::nullopt).second;
  TROUPE_ASSERT(is_new);
}

void keyed_calls::finished(const invocation_result& x, time_point now) {
  auto& call = calls_.at(x.id);
  TROUPE_ASSERT(!call);
  call = x;
  bytes_ += size_of(x);
  finished_.push_back({x.id, now});
  while (bytes_ > bytes_max_ && deleted_count_ < finished_.size())
    delete_oldest_result();
}

void keyed_calls::delete_oldest_result() {
  auto& call = *calls_.at(finished_.at(deleted_count_++).id);
  bytes_ -= size_of(call);
  call.outcome = outcome::failed;
  std::string{}.swap(call.content); // `clear` would keep the memory.
  std::string{}.swap(call.metadata);
  call.code = ec::link_lost;
  call.why = "the call was executed, but the provider no longer has its result";
  bytes_ += size_of(call);
}

void keyed_calls::tick(time_point now) {
  while (!finished_.empty() && now - finished_.front().since >= retention_) {
    const auto call = calls_.extract(finished_.front().id);
    bytes_ -= size_of(*call.mapped());
    finished_.pop_front();
    if (deleted_count_ > 0)
      --deleted_count_;
    requests_.erase(call.key());
  }
}

} // namespace troupe::router
