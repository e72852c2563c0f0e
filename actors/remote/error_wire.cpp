#include "actors/remote/error_wire.hpp"

#include "actors/remote/actors.pb.h"
#include "actors/remote/codec_wire.hpp"

#include <limits>

namespace troupe::actors {

std::string encode_error(const error& x) {
  auto message = v1::Error{};
  message.set_code(static_cast<std::uint32_t>(code_of(x)));
  auto sentence = sentence_of(x);
  message.set_what(x.category() == caf::atom("troupe") ? sentence : render(x));
  if (x == ec::app_failed)
    message.set_app_code(subject_of(x));
  return message.SerializeAsString();
}

bool decode_error(std::string_view bytes, error& result) {
  auto message = v1::Error{};
  if (
    !parse_wire(bytes, message) || message.code() == 0
    || message.code() > std::numeric_limits<std::uint8_t>::max())
    return false;
  const auto code = static_cast<ec>(message.code());
  result = code == ec::app_failed ? fail(code, message.what(), message.app_code())
                                  : fail(code, message.what());
  return true;
}

} // namespace troupe::actors
