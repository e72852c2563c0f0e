#include "actors/remote/json_wire.hpp"

#include <troupe/json.hpp>

namespace troupe {

std::string parse_json(std::string_view text, google::protobuf::Message& result) {
  const auto why = actors::read_json(text, result);
  return why ? "wrong JSON: " + sentence_of(why) : std::string{};
}

} // namespace troupe
