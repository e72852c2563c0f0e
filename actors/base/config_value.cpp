#include "actors/base/config_value.hpp"

#include "actors/base/saved_text.hpp"

#include <system_error>

namespace troupe {

namespace {

error unreadable(std::string_view text, const std::string& why) {
  return fail(ec::invalid_config, "'" + std::string{text} + "' " + why);
}

} // namespace

error not_one_of(std::string_view text, const std::string& names) {
  return unreadable(text, "is not one of " + names);
}

error empty_element(std::string_view text) {
  return unreadable(text, "has an empty element; separate elements by one comma");
}

error read_value(std::string_view text, std::string& result) {
  result = text;
  return {};
}

error read_value(std::string_view text, node_name& result) {
  result = node_name{std::string{text}};
  return {};
}

error read_value(std::string_view text, bool& result) {
  const auto word = lower_case(without_spaces(text));
  if (word != "true" && word != "false")
    return unreadable(text, "is neither true nor false");
  result = word == "true";
  return {};
}

error read_value(std::string_view text, double& result) {
  const auto number = parse_number<double>(text);
  if (!number)
    return unreadable(text, "is not a number");
  result = *number;
  return {};
}

error read_value(std::string_view text, std::chrono::milliseconds& result) {
  auto parsed = parse_duration(text);
  if (!parsed)
    return parsed.error();
  const auto whole = std::chrono::duration_cast<std::chrono::milliseconds>(*parsed);
  if (whole != *parsed)
    return unreadable(text, "is not a whole number of ms");
  result = whole;
  return {};
}

error read_value(std::string_view text, byte_size& result) {
  const auto parsed = parse_size(text);
  if (!parsed)
    return parsed.error();
  result = *parsed;
  return {};
}

expected<std::uint64_t> read_number(std::string_view text, std::uint64_t max) {
  const auto number = parse_number<std::uint64_t>(text);
  if (!number || *number > max)
    return unreadable(text, "is not a whole number from 0 to " + std::to_string(max));
  return *number;
}

std::string print_value(const std::string& x) { return x; }
std::string print_value(const node_name& x) { return x.value(); }
std::string print_value(bool x) { return x ? "true" : "false"; }
std::string print_value(double x) { return to_text(x); }
std::string print_value(std::chrono::milliseconds x) { return to_text(x); }
std::string print_value(byte_size x) { return to_text(x); }

} // namespace troupe
