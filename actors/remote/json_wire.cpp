#include "actors/remote/json_wire.hpp"

#include "actors/base/saved_text.hpp"

#include <google/protobuf/util/json_util.h>

namespace troupe::actors {

error read_json(
  std::string_view text, google::protobuf::Message& result, const text_limits& most,
  bool skips_unknown_fields) {
  if (auto why = check_json(text, most))
    return why;
  text = without_byte_order_mark(text);
  auto options = google::protobuf::util::JsonParseOptions{};
  options.ignore_unknown_fields = skips_unknown_fields;
  const auto status = google::protobuf::util::JsonStringToMessage(
    {text.data(), text.size()}, &result, options);
  return status.ok() ? error{} : fail(ec::malformed, status.message().ToString());
}

} // namespace troupe::actors
