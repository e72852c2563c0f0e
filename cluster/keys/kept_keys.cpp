#include "cluster/keys/kept_keys.hpp"

#include "actors/os/read_text.hpp"
#include "cluster/keys/own_keys.hpp"

#include <algorithm>
#include <cstddef>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::cluster {

namespace {

constexpr auto replaces_prefix = std::string_view{"# replaces "};

// A replacement of the cluster key has three steps.
constexpr auto replaced_count_max = std::size_t{3'000};

std::string replaces_line(const key_ring& x) {
  return std::string{replaces_prefix} + fingerprint_of(x.file());
}

std::vector<std::string> replaces_lines(const std::string& text) {
  auto result = std::vector<std::string>{};
  auto lines = std::istringstream{text};
  for (auto line = std::string{}; std::getline(lines, line);)
    if (line.starts_with(replaces_prefix))
      result.push_back(line.substr(0, line.find('\r')));
  return result;
}

} // namespace

std::string kept_keys_file(const std::string& data_dir) { return data_dir + "/KEYS"; }

error use_kept_keys(tls_keys& configured, const std::string& data_dir) {
  const auto path = kept_keys_file(data_dir);
  // Its mode is not checked: Kubernetes opens all files of a volume to the pod's group.
  const auto text = actors::read_text("the key file", path);
  if (!text)
    return text.error() == ec::not_found ? error{} : text.error();
  auto kept = key_ring::parse(*text);
  if (!kept || !kept->is_of_node())
    return fail(
      ec::corrupt,
      path
        + " is damaged; remove it, and give the node the present cluster key "
          "with --key-file");
  if (std::ranges::count(replaces_lines(*text), replaces_line(*configured.keys())) > 0)
    configured.replace(std::move(*kept));
  return {};
}

error keep_keys(
  const std::string& data_dir, const key_ring& present, const key_ring& next) {
  const auto path = kept_keys_file(data_dir);
  const auto before = actors::read_text("the key file", path);
  if (!before && before.error() != ec::not_found)
    return before.error();
  auto lines = before ? replaces_lines(*before) : std::vector<std::string>{};
  if (auto line = replaces_line(present); std::ranges::count(lines, line) == 0)
    lines.push_back(std::move(line));
  // The configuration has the first key, or else a recent one.
  if (lines.size() > replaced_count_max)
    lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(replaced_count_max / 2));
  auto text = std::string{"# Whoever has this key controls the cluster.\n"};
  for (const auto& line : lines)
    text += line + "\n";
  return write_key_file(path, text + next.file());
}

} // namespace troupe::cluster
