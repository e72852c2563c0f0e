#include "router/join/seed_folder.hpp"

#include "actors/base/address.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/os/read_text.hpp"

#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>

namespace troupe::router {

const std::vector<config_key>& join_config::keys() {
  constexpr auto key = config_section<join_config>{"join"};
  static const auto result = std::vector{key(
    "seeds_dir", &join_config::seeds_dir,
    "A folder outside the data directory, in which the node keeps the id of its cluster and the "
    "addresses of other members. If it has lost its data, it joins through them, or refuses to "
    "start, and does not create a second cluster. 'troupe init' and 'troupe join' set it. Empty "
    "means none.")};
  return result;
}

expected<std::vector<std::string>> read_seed_folder(const std::string& folder) {
  auto failure = std::error_code{};
  if (!std::filesystem::is_directory(folder, failure))
    return fail(
      ec::invalid_config,
      "join.seeds_dir is " + folder + ", which is no folder; create it");
  const auto path = folder + "/" + seed_file_name;
  auto result = std::vector<std::string>{};
  const auto text = actors::read_regular_file("the seeds in", path);
  if (!text && text.error() == ec::not_found)
    return result;
  if (!text)
    return fail(ec::invalid_config, sentence_of(text.error()));
  if (auto why = refuse_utf16(*text, path))
    return why;
  auto lines = std::istringstream{std::string{without_byte_order_mark(*text)}};
  for (auto line = std::string{}; std::getline(lines, line);) {
    const auto word
      = without_spaces(std::string_view{line}.substr(0, line.find_first_of("#\r")));
    if (word.empty())
      continue;
    const auto address = actors::parse_address(word);
    if (!address)
      return fail(ec::invalid_config, path + ": " + sentence_of(address.error()));
    result.push_back(to_string(*address));
  }
  return result;
}

std::string seed_file_text(const std::vector<std::string>& addresses) {
  auto result = std::string{};
  for (const auto& x : addresses)
    result += x + "\n";
  return result;
}

} // namespace troupe::router
