// Damages the recorded commands, and passes them through the parser to the evaluator.
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/parser.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/rdb/format.hpp"
#include "storage/model/families.hpp"
#include "storage/model/store_rows.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto command_bits = std::array{
  " "sv,
  "-"sv,
  "0"sv,
  "9223372036854775807"sv,
  " -9223372036854775808"sv,
  "4294967296"sv,
  "("sv,
  "["sv,
  "*"sv,
  "inf"sv,
  "nan"sv,
  " COUNT 99"sv,
  "1e308"sv,
  "\r\n"sv,
  "*2\r\n$3\r\nGET\r\n$1\r\na\r\n"sv,
  "18446744073709551615-18446744073709551615"sv,
  "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"sv};

class fuzzed_database final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    const auto found = rows_.find(storage::row_key(in, key));
    return found == rows_.end() ? std::nullopt : std::optional{found->second};
  }
  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {}
  [[nodiscard]] bool has_time(duration ahead) const override {
    return ahead < 10ms && ++looks_ < 50;
  }

  /// Returns the reply; nothing for a command that a port would answer.
  std::string execute(const std::vector<std::string_view>& words, resp_version protocol) {
    static const auto commands
      = string_evaluator{{.value_max = {20'000}, .reply_max = {40'000}}};
    const auto* spec = look_up_command(words).spec;
    auto x = data_command{};
    x.origin.database.id = 1;
    x.origin.protocol = protocol;
    if (
      spec == nullptr || !spec->is_data() || !parse_data_command(*spec, words, x).empty())
      return {};
    x.drop(data_flag::blocks);
    looks_ = 0;
    const auto in = slot_of_database(1);
    const auto done
      = commands.evaluate_at_level(4, encode(x), in, *this, 1'700'000'000'000);
    for (const auto& e : done.effects)
      if (e.value)
        rows_[storage::row_key({in, e.space}, e.key)] = *e.value;
      else
        rows_.erase(storage::row_key({in, e.space}, e.key));
    expect(
      elements_of_reply("*1\r\n" + done.reply).has_value(), words[0],
      "no reply: " + done.reply);
    return done.reply;
  }

private:
  std::map<std::string, storage::row> rows_;
  mutable int looks_ = 0;
};

/// The commands of each section, as a client would send them.
std::vector<std::string> recorded_sections() {
  auto result = std::vector<std::string>{""};
  for (const auto& file : sample_files("tests/router/redis/commands", "_replies.txt")) {
    auto lines = std::istringstream{file};
    for (auto line = std::string{}; std::getline(lines, line);)
      if (line.starts_with("> "))
        result.back() += line.substr(2) + "\r\n";
      else if (line.starts_with('#'))
        result.emplace_back();
  }
  // This file has each command, but fills no key before it.
  auto lines
    = std::istringstream{sample_files("tests/data", "command-encodings.txt").at(0)};
  for (auto line = std::string{}; std::getline(lines, line);) {
    const auto end = line.find(" => ");
    if (end == std::string::npos)
      continue;
    const auto* const fill
      = line[0] == 'z' || line.starts_with("bz") ? "zadd k 1 a 2 b 3 m"
        : line[0] == 'x'
          ? "xadd k 1-1 f v\r\nxgroup create k g 0\r\nxreadgroup group g c streams k >"
        : line[0] == 's' ? "sadd k a 1 m"
                         : "rpush k a v 1";
    result.push_back(fill + "\r\ncopy k l\r\n"s + line.substr(0, end) + "\r\n");
  }
  return result;
}

/// Damages the value of a key, and gives it a right checksum.
void restore_damaged(
  fuzzed_database& data, const std::string& key, random_source& random) {
  const auto dump = data.execute({"DUMP", key}, resp_version::two);
  const auto begin = dump.find('\n') + 1;
  if (dump.size() < begin + 12)
    return;
  auto payload
    = damaged(dump.substr(begin, dump.size() - begin - 12), command_bits, random)
      + "\x0a\0"s;
  const auto sum = rdb_checksum(payload);
  payload.append(reinterpret_cast<const char*>(&sum), sizeof sum);
  data.execute({"RESTORE", key, "0", payload, "REPLACE"}, resp_version::two);
}

} // namespace

int main(int count, char** arguments) {
  const auto sections = recorded_sections();
  expect(sections.size() > 100, "", "the recorded commands are missing");
  return run_fuzzer(count, arguments, [&](random_source& random) {
    const auto& section = sections[random.below(sections.size())];
    const auto input = damaged(section, command_bits, random);
    const auto protocol = random.chance(0.5) ? resp_version::two : resp_version::three;
    auto parser = resp_parser{};
    std::ranges::copy(input, parser.space(input.size()).begin());
    parser.received(input.size());
    auto data = fuzzed_database{};
    for (auto words = std::vector<std::string_view>{};
         parser.next(words) == resp_parser::outcome::request;) {
      data.execute(words, protocol);
      if (words.size() > 1 && random.chance(0.05))
        restore_damaged(data, std::string{words[1]}, random);
    }
  });
}
