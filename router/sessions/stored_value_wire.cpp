#include "router/sessions/stored_value_wire.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/config_value.hpp"
#include "actors/remote/json_wire.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

namespace troupe::router {

std::optional<std::string> java_value(std::string_view bytes) {
  using namespace std::string_view_literals;
  constexpr auto beginning = "\xac\xed\x00\x05"sv;
  constexpr auto text = 't';
  constexpr auto long_class = "sr\x00\x0ejava.lang.Long"sv;
  if (!bytes.starts_with(beginning))
    return bytes.starts_with(beginning[0]) ? std::nullopt
                                           : std::optional{std::string{bytes}};
  bytes.remove_prefix(beginning.size());
  if (bytes.starts_with(text) && bytes.size() >= 3)
    return std::string{bytes.substr(3, load_big_endian(bytes.substr(1, 2)))};
  if (bytes.starts_with(long_class) && bytes.size() >= long_class.size() + 8)
    return std::to_string(load_big_endian(bytes.substr(bytes.size() - 8)));
  return std::nullopt;
}

// -- PHP

namespace {

/// Reads the values of PHP's serialization one after the other.
class php_reader {
public:
  explicit php_reader(std::string_view from) : rest_{from} {}

  [[nodiscard]] std::string_view rest() const { return rest_; }

  /// Skips `end`, and returns what was before it.
  std::optional<std::string_view> until(std::string_view end) {
    const auto at = rest_.find(end);
    if (at == std::string_view::npos)
      return std::nullopt;
    const auto result = rest_.substr(0, at);
    rest_.remove_prefix(at + end.size());
    return result;
  }

  struct value {
    std::string_view text; ///< The content of a text or a number.
    bool is_scalar = false;
  };

  /// Reads a whole value. Returns none if it has an unknown form.
  std::optional<value> next() {
    auto result = value{};
    auto depth = 0;
    do {
      if (rest_.starts_with('}')) {
        --depth;
        rest_.remove_prefix(1);
      } else if (rest_.starts_with("a:") || rest_.starts_with("O:")) {
        ++depth; // The names of classes have no braces.
        if (!until("{"))
          return std::nullopt;
      } else {
        const auto read = scalar();
        if (!read)
          return std::nullopt;
        result = {*read, true};
      }
      if (depth > 0)
        result.is_scalar = false;
    } while (depth > 0);
    return result;
  }

private:
  std::optional<std::string_view> scalar() {
    if (!rest_.starts_with("s:"))
      return number();
    rest_.remove_prefix(2);
    const auto digits = until(":\"");
    const auto size
      = digits ? read_number(*digits, rest_.size()) : expected<std::uint64_t>{0};
    if (!digits || !size || !rest_.substr(*size).starts_with("\";"))
      return std::nullopt;
    const auto result = rest_.substr(0, *size);
    rest_.remove_prefix(*size + 2);
    return result;
  }

  /// i:12; d:0.5; b:1; N; or a reference
  std::optional<std::string_view> number() {
    auto result = until(";");
    if (result)
      result->remove_prefix(std::min<std::size_t>(result->size(), 2));
    return result;
  }

  std::string_view rest_;
};

} // namespace

std::optional<std::string> php_value(std::string_view session, std::string_view name) {
  auto reader = php_reader{session};
  while (const auto found = reader.until("|")) {
    const auto value = reader.next();
    if (!value)
      return std::nullopt;
    if (*found == name)
      return value->is_scalar ? std::optional{std::string{value->text}} : std::nullopt;
  }
  return std::nullopt;
}

// -- JSON

std::optional<std::string> json_value(std::string_view session, std::string_view path) {
  auto object = google::protobuf::Struct{};
  if (actors::read_json(session, object))
    return std::nullopt;
  const auto* in = &object;
  for (;;) {
    const auto name = path.substr(0, path.find('.'));
    const auto found = in->fields().find(std::string{name});
    if (found == in->fields().end())
      return std::nullopt;
    const auto& value = found->second;
    if (name.size() == path.size()) {
      if (value.has_string_value())
        return value.string_value();
      // A larger number may have been rounded to that of another user.
      if (!value.has_number_value() || std::abs(value.number_value()) >= 0x1p53)
        return std::nullopt;
      return std::to_string(static_cast<std::int64_t>(value.number_value()));
    }
    in = &value.struct_value(); // Empty if the value is no object.
    path.remove_prefix(name.size() + 1);
  }
}

} // namespace troupe::router
