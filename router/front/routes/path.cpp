#include "router/front/routes/path.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::router::front {

namespace {

/// Returns false if a percent sign has no two digits, or hides a zero.
bool decode(std::string_view path, std::string& result, bool& is_ambiguous) {
  auto in_parameter = false;
  for (std::size_t i = 0; i < path.size(); ++i) {
    auto x = path[i];
    in_parameter = x != '/' && (in_parameter || x == ';');
    if (x == '%') {
      if (i + 2 >= path.size())
        return false;
      const auto high = hex_digit(path[i + 1]);
      const auto low = hex_digit(path[i + 2]);
      if (high < 0 || low < 0)
        return false;
      x = static_cast<char>(high * 16 + low);
      i += 2;
      is_ambiguous = is_ambiguous || (x == '/' && in_parameter);
    }
    if (x == '\0')
      return false;
    result += x;
  }
  return true;
}

/// Removes what `..` leaves. Returns false at the root.
bool go_up(std::string& path) {
  if (path == "/")
    return false;
  path.erase(path.rfind('/', path.size() - 2) + 1);
  return true;
}

} // namespace

path_form normal_path(std::string_view path, std::string& space) {
  const auto is_normal = path.find('%') == std::string_view::npos
                         && !has_substring(path, "//") && !has_substring(path, "/.");
  if (is_normal)
    return {path};
  auto went_up = false;
  auto is_ambiguous = false;
  auto decoded = std::string{};
  if (!decode(path, decoded, is_ambiguous))
    return {};
  space = "/";
  for (auto rest = std::string_view{decoded}.substr(1); !rest.empty();) {
    const auto end = std::min(rest.find('/'), rest.size());
    const auto part = rest.substr(0, end);
    const auto has_slash = end < rest.size();
    rest.remove_prefix(end + (has_slash ? 1 : 0));
    if (part.starts_with("..;") || part.starts_with(".;"))
      return {};
    if (part == "..") {
      went_up = true;
      if (!go_up(space))
        return {};
    } else if (!part.empty() && part != ".") {
      space.append(part).append(has_slash ? "/" : "");
    }
  }
  if (went_up && is_ambiguous)
    return {};
  return {space, went_up, is_ambiguous};
}

std::string_view without_parameters(std::string_view path, std::string& space) {
  if (path.find(';') == std::string_view::npos)
    return path;
  space = "/";
  for (auto rest = path.substr(1); !rest.empty();) {
    const auto end = std::min(rest.find('/'), rest.size());
    const auto part = rest.substr(0, std::min(end, rest.find(';')));
    const auto has_slash = end < rest.size();
    rest.remove_prefix(end + (has_slash ? 1 : 0));
    if (!part.empty())
      space.append(part).append(has_slash ? "/" : "");
  }
  return space;
}

std::vector<std::string>
readings_of(std::string_view sent, const std::string& normal, bool is_decoded) {
  auto space = std::string{};
  auto other_space = std::string{};
  auto result = std::vector{normal};
  const auto add = [&result](std::string_view x) {
    if (!has_element(result, x))
      result.emplace_back(x);
  };
  const auto has_parameters = sent.find(';') != std::string_view::npos;
  if (has_parameters) {
    result
      = {std::string{normal_path(without_parameters(sent, space), other_space).text}};
    add(normal);
  }
  // NOLINTNEXTLINE(modernize-loop-convert): the list grows meanwhile.
  for (std::size_t i = 0; i < result.size(); ++i) {
    auto x = result[i];
    if (x.empty())
      return {};
    if (has_parameters || is_decoded)
      add(without_parameters(x, space));
    if (x.find('\\') == std::string::npos)
      continue;
    std::ranges::replace(x, '\\', '/');
    space.clear();
    append_encoded(x, space);
    add(normal_path(space, other_space).text);
  }
  return result;
}

bool goes_up(std::string_view path) {
  while (!path.empty())
    if (const auto part = take_item(path, '/'); part == ".." || part.starts_with("..;"))
      return true;
  return false;
}

void append_encoded(std::string_view path, std::string& result) {
  static constexpr auto kept = std::string_view{"-._~!$&'()*+,;=:@/"};
  if (std::ranges::all_of(
        path, [](char x) { return is_alnum(x) || has_element(kept, x); }))
    result += path; // The usual case needs no temporary text.
  else
    result += percent_encode(path, kept);
}

std::string as_target(std::string_view text) {
  return percent_encode(text, "-._~!$&'()*+,;=:@/%?[]#");
}

std::string percent_decoded(std::string_view text) {
  auto result = std::string{};
  auto ignored = false;
  return decode(text, result, ignored) ? result : std::string{text};
}

} // namespace troupe::router::front
