#include "router/actors/entities/entity_reply_wire.hpp"

#include "router/calls/call_errors.hpp"
#include "router/calls/keyed_calls.hpp"
#include "router/calls/service_wire.hpp"

#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace troupe::router {

// Replies are stored as "r" and the message, failures as "f", the code, a zero and the text.
std::string encode_reply(const google::protobuf::Message& reply) {
  auto result = std::string(1, 'r');
  reply.AppendToString(&result);
  return result;
}

std::string encode_failure(std::string_view code, std::string_view why) {
  return std::string(1, 'f').append(code).append(1, '\0').append(why);
}

expected<std::string> decode_reply(
  const google::protobuf::Message& type, std::string_view stored, content_form form) {
  const auto content = stored.substr(std::min<std::size_t>(1, stored.size()));
  if (stored.starts_with('r')) {
    if (form == content_form::protobuf)
      return std::string{content};
    const auto reply = std::unique_ptr<google::protobuf::Message>{type.New()};
    if (reply->ParseFromArray(content.data(), static_cast<int>(content.size())))
      return write_content(form, *reply);
  } else if (const auto end = content.find('\0'); end != std::string_view::npos) {
    return error_named(content.substr(0, end), std::string{content.substr(end + 1)});
  }
  return fail(
    ec::internal,
    "the call was executed, but its stored reply has another type than expected");
}

std::string hash_of_request(const google::protobuf::Message& x) {
  auto bytes = std::string{};
  {
    auto to = google::protobuf::io::StringOutputStream{&bytes};
    auto out = google::protobuf::io::CodedOutputStream{&to};
    out.SetSerializationDeterministic(true);
    x.SerializePartialToCodedStream(&out);
  }
  return fmt::format("{:016x}", request_hash(bytes));
}

// A reply that a version without hashes has stored answers every request.
void refuse_other_requests(
  std::vector<std::optional<std::string>>& stored,
  const std::vector<std::pair<std::size_t, std::string>>& hashes) {
  const auto reply_count = stored.size() - std::min(hashes.size(), stored.size());
  for (auto i = reply_count; i < stored.size(); ++i) {
    const auto& [index, hash] = hashes[i - reply_count];
    if (stored.at(index) && stored[i] && *stored[i] != hash) {
      const auto why = key_reused();
      stored[index] = encode_failure(code_name_of(why), sentence_of(why));
    }
  }
  stored.resize(reply_count);
}

} // namespace troupe::router
