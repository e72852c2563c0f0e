#include "apps/node/masterships.hpp"

#include "actors/os/read_text.hpp"
#include "storage/replica/status.hpp"

#include <chrono>
#include <sstream>
#include <variant>

namespace troupe::apps {

namespace {

constexpr auto started_word = "started";
constexpr auto master_word = "master";
constexpr auto slave_word = "slave";

std::string file_of(const std::string& data_directory) {
  return data_directory + "/masterships";
}

std::string now() {
  const duration result = std::chrono::system_clock::now().time_since_epoch();
  return std::to_string(result.count());
}

void end_all(std::vector<mastership>& all, std::optional<shard_id> of, duration when) {
  for (auto& x : all)
    if (!x.ended && (!of || x.shard == *of))
      x.ended = when;
}

/// Applies a line to `result`. Returns false when `mastership_recorder` cannot have
/// written the line.
bool take_line(const std::string& line, std::vector<mastership>& result) {
  auto in = std::istringstream{line};
  auto word = std::string{};
  auto when = duration::rep{};
  auto shard = std::uint32_t{};
  auto at = std::uint64_t{};
  auto replica = std::uint64_t{};
  in >> when >> word;
  if (word == started_word) {
    end_all(result, std::nullopt, duration{when});
  } else if (word == slave_word && in >> shard) {
    end_all(result, shard_id{shard}, duration{when});
  } else if (word == master_word && in >> shard >> at >> replica) {
    end_all(result, shard_id{shard}, duration{when});
    result.push_back(
      {shard_id{shard}, epoch{at}, replica_id{replica}, duration{when}, std::nullopt});
  } else {
    return false;
  }
  return in && (in >> std::ws).eof();
}

} // namespace

mastership_recorder::mastership_recorder(const std::string& data_directory)
    : file_{file_of(data_directory), bytes_max} {
  write(started_word);
  file_.flush();
}

void mastership_recorder::handled(
  const storage::replica& core, const storage::replica_output& out) {
  const auto& who = storage::identity_of(core);
  for (const auto& x : out.told)
    if (const auto* won = std::get_if<storage::became_master>(&x))
      write(
        std::string{master_word} + " " + to_string(who.shard) + " " + to_string(won->at)
        + " " + to_string(who.replica));
    else if (std::holds_alternative<storage::became_slave>(x))
      write(std::string{slave_word} + " " + to_string(who.shard));
}

void mastership_recorder::write(const std::string& line) {
  file_.append(now() + " " + line);
}

expected<std::vector<mastership>> read_masterships(const std::string& data_directory) {
  const auto text = actors::read_text("the masterships", file_of(data_directory));
  if (!text)
    return text.error();
  auto result = std::vector<mastership>{};
  auto lines = std::istringstream{*text};
  for (auto line = std::string{}; std::getline(lines, line);)
    if (!take_line(line, result))
      return fail(
        ec::corrupt, file_of(data_directory) + " has an unknown line: '" + line + "'");
  return result;
}

} // namespace troupe::apps
