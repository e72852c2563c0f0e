#include "router/actors/jobs/posix_time_zones.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::jobs;
using namespace std::chrono_literals;
using std::chrono::local_days;
using std::chrono::sys_days;

namespace {

time_zone zone(const std::string& name) {
  const auto result = time_zones{}.find(name);
  REQUIRE_MESSAGE(result, name);
  return **result;
}

/// Reads zones from files of the test. Each has a new path, because Abseil reads a path once.
class zone_files {
public:
  zone_files() { REQUIRE(::mkdtemp(folder_.data()) != nullptr); }
  zone_files(const zone_files&) = delete;
  zone_files& operator=(const zone_files&) = delete;
  ~zone_files() { std::filesystem::remove_all(folder_); }

  expected<time_zone> read(std::string_view content) {
    const auto path = folder_ + "/" + std::to_string(++count_);
    std::ofstream{path, std::ios::binary} << content;
    return read_time_zone(path);
  }

private:
  std::string folder_ = std::filesystem::temp_directory_path() / "troupe-zones-XXXXXX";
  int count_ = 0;
};

struct listed_change {
  std::chrono::sys_seconds when;
  std::chrono::seconds offset;
  bool is_summer;
  std::string name;
};

/// A file of RFC 8536 that lists these changes, and has `rule` for later ones.
std::string
file_with_rule(const std::vector<listed_change>& changes, std::string_view rule) {
  const auto number = [](auto x, int bytes) {
    auto result = std::string{};
    while (bytes-- > 0)
      result += static_cast<char>(static_cast<std::int64_t>(x) >> (8 * bytes));
    return result;
  };
  auto result = std::string{};
  for (const auto time_bytes : {4, 8}) {
    auto times = std::string{};
    auto indexes = std::string{};
    auto types = std::string{};
    auto names = std::string{};
    for (const auto& x : changes) {
      times += number(x.when.time_since_epoch().count(), time_bytes);
      indexes += number(indexes.size(), 1);
      types
        += number(x.offset.count(), 4) + number(x.is_summer, 1) + number(names.size(), 1);
      names += x.name + '\0';
    }
    const auto count = number(changes.size(), 4);
    result.append("TZif3").append(27, '\0');
    result.append(count).append(count).append(number(names.size(), 4));
    result.append(times).append(indexes).append(types).append(names);
  }
  return result + "\n" + std::string{rule} + "\n";
}

} // namespace

TEST_CASE("time_zone: offsets change when the clocks do") {
  const auto berlin = zone("Europe/Berlin");
  const auto to_summer = sys_days{2024y / 3 / 31} + 1h;
  const auto to_winter = sys_days{2024y / 10 / 27} + 1h;
  CHECK(berlin.at(to_summer - 1s).offset == 1h);
  CHECK(berlin.at(to_summer).offset == 2h);
  CHECK(berlin.at(to_summer).begin == to_summer);
  CHECK(berlin.at(to_summer).end == to_winter);
  CHECK(berlin.at(to_winter).offset == 1h);
  CHECK(zone("Asia/Kolkata").at(to_summer).offset == 5h + 30min);
  CHECK(zone("").at(to_summer).offset == 0h);
}

TEST_CASE("time_zone: the rule holds for times that the file does not list") {
  const auto berlin = zone("Europe/Berlin");
  CHECK(berlin.at(sys_days{2050y / 7 / 1}).offset == 2h);
  CHECK(berlin.at(sys_days{2050y / 12 / 1}).offset == 1h);
  const auto sydney = zone("Australia/Sydney");
  CHECK(sydney.at(sys_days{2050y / 7 / 1}).offset == 10h);
  CHECK(sydney.at(sys_days{2050y / 12 / 1}).offset == 11h);
}

TEST_CASE("time_zone: a local time that is skipped or repeated has one UTC time") {
  const auto berlin = zone("Europe/Berlin");
  const auto skipped = local_days{2024y / 3 / 31} + 2h + 30min;
  CHECK(berlin.to_utc(skipped) == sys_days{2024y / 3 / 31} + 1h);
  const auto repeated = local_days{2024y / 10 / 27} + 2h + 30min;
  CHECK(berlin.to_utc(repeated) == sys_days{2024y / 10 / 27} + 30min);
  CHECK(berlin.to_utc(repeated + 30min) == sys_days{2024y / 10 / 27} + 2h);
  const auto new_york = zone("America/New_York");
  CHECK(new_york.to_utc(local_days{2024y / 7 / 1}) == sys_days{2024y / 7 / 1} + 4h);
}

TEST_CASE("time_zone: damaged files are refused") {
  auto file = std::ifstream{"/usr/share/zoneinfo/Europe/Berlin", std::ios::binary};
  const auto content = std::string{std::istreambuf_iterator<char>{file}, {}};
  auto files = zone_files{};
  REQUIRE(files.read(content));
  for (std::size_t size = 0; size < content.size(); ++size)
    CHECK_FALSE(files.read(std::string_view{content}.substr(0, size)));
}

TEST_CASE("time_zones: unknown names are refused") {
  for (const auto* name :
       {"Europe/Bielefeld", "../../../etc/passwd", "/etc/passwd", "Europe"})
    CHECK(time_zones{}.find(name).error() == ec::not_found);
}

TEST_CASE("time_zones: a former name needs no file of its own") {
  auto folder
    = std::string{std::filesystem::temp_directory_path() / "troupe-zones-XXXXXX"};
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  std::filesystem::copy_file(
    "/usr/share/zoneinfo/America/New_York", folder + "/New_York");
  std::ofstream{folder + "/tzdata.zi"}
    << "L New_York US/Eastern\nL US/Eastern Twice\nL Loop Loop\nL ../x Outside\nL Gone Old\n";
  ::setenv("TZDIR", folder.c_str(), 1); // NOLINT(concurrency-mt-unsafe)
  for (const auto* name : {"US/Eastern", "Twice", "posix/US/Eastern", "right/US/Eastern"})
    CHECK(zone(name).at(sys_days{2024y / 7 / 1}).offset == -4h);
  for (const auto* name : {"Loop", "Outside", "Old", "Europe/Berlin"})
    CHECK(time_zones{}.find(name).error() == ec::not_found);
  ::unsetenv("TZDIR"); // NOLINT(concurrency-mt-unsafe)
  std::filesystem::remove_all(folder);
}

TEST_CASE("time_zones: a file that is no zone is refused") {
  CHECK(time_zones{}.find("leapseconds").error() == ec::corrupt);
}

TEST_CASE("time_zones: names that mean something only to Abseil are refused") {
  for (const auto* name : {"Fixed/UTC+01:00:00", "libc:localtime", "file:UTC", "right/"})
    CHECK(time_zones{}.find(name).error() == ec::not_found);
}

TEST_CASE("time_zones: other spellings of a name cost no memory") {
  auto known = time_zones{};
  const auto berlin = known.find("Europe/Berlin");
  REQUIRE(berlin);
  for (const auto* name : {"Europe//Berlin", "Europe////Berlin", "right/Europe/Berlin"}) {
    const auto found = known.find(name);
    REQUIRE_MESSAGE(found, name);
    CHECK(found->get() == berlin->get());
  }
}

TEST_CASE("time_zone: rules have all forms of dates and times") {
  auto files = zone_files{};
  const auto in_2024 = [&](
                         const std::vector<listed_change>& listed, std::string_view rule,
                         std::chrono::month_day day) {
    const auto result = files.read(file_with_rule(listed, rule));
    REQUIRE_MESSAGE(result, rule);
    return result->at(sys_days{2024y / day});
  };
  const auto spring = sys_days{2020y / 3 / 1};
  const auto autumn = sys_days{2020y / 11 / 1};
  const auto july = std::chrono::July / 1;
  const auto india
    = in_2024({{spring, 5h + 30min, false, "+0530"}}, "<+0530>-5:30", july);
  CHECK(india.offset == 5h + 30min);
  CHECK(india.end > sys_days{3000y / 1 / 1});

  const auto of_berlin
    = std::vector<listed_change>{{spring, 2h, true, "CEST"}, {autumn, 1h, false, "CET"}};
  const auto rule = std::string_view{"CET-1CEST,M3.5.0,M10.5.0/3"};
  const auto berlin = in_2024(of_berlin, rule, july);
  CHECK(berlin.begin == sys_days{2024y / 3 / 31} + 1h);
  CHECK(berlin.offset == 2h);
  CHECK(berlin.end == sys_days{2024y / 10 / 27} + 1h);
  CHECK(in_2024(of_berlin, rule, std::chrono::December / 1).offset == 1h);

  const auto nuuk = in_2024(
    {{spring, -1h, true, "-01"}, {autumn, -2h, false, "-02"}},
    "<-02>2<-01>,M3.5.0/-1,M10.5.0/0", july);
  CHECK(nuuk.begin == sys_days{2024y / 3 / 31} + 1h);

  const auto by_day = in_2024(
    {{spring, -4h - 30min, true, "BBB"}, {autumn, -3h, false, "AAA"}},
    "AAA3BBB4:30,J60/0,J300/0", july);
  CHECK(by_day.begin == sys_days{2024y / 3 / 1} + 3h);
  const auto by_counted_day = in_2024(
    {{spring, -3h, false, "AAA"}, {autumn, -4h - 30min, true, "BBB"}},
    "AAA3BBB4:30,J300/0,59/0", july);
  CHECK(by_counted_day.begin == sys_days{2024y / 2 / 29} + 4h + 30min);

  // These two dates swap their order in leap years.
  const auto swapped = in_2024(
    {{spring, -3h, false, "AAA"}}, "AAA3BBB4:30,J60/0,59/0", std::chrono::March / 1);
  CHECK(swapped.offset == -3h); // Since 2023, so 29 February changes nothing.
  CHECK(swapped.end == sys_days{2024y / 3 / 1} + 3h);
}

TEST_CASE("time_zone: a file with a damaged rule is refused") {
  auto files = zone_files{};
  const auto read = [&](std::string_view rule) {
    return files.read(
      file_with_rule({{sys_days{2020y / 11 / 1}, 1h, false, "CET"}}, rule));
  };
  REQUIRE(read("CET-1CEST,M3.5.0,M10.5.0/3"));
  for (const std::string wrong :
       {"CET", "CET-1CEST", "CET-1CEST,M3.5.0", "CET-1CEST,M13.5.0,M1.1.0",
        "CET-1CEST,M3.5.0,M10.5.0/3x", "CET-1CEST,J0,J5", "CET-1CEST,M3.5.x,M10.5.0/3",
        "CET-1CEST,M3.5,M10.5.0", "CET-1CEST,M3.5.0,M10", "<+01>-1<+02>"}) {
    const auto result = read(wrong);
    REQUIRE_FALSE_MESSAGE(result, wrong);
    CHECK_MESSAGE(result.error() == ec::corrupt, wrong);
  }
  // An empty line is no rule: the last listed offset stays.
  const auto without = read("");
  REQUIRE(without);
  CHECK(without->at(sys_days{2024y / 7 / 1}).offset == 1h);
}

// `zic -b slim` lists only the changes that the rule does not give. These are the last ones.
TEST_CASE("time_zone: in a slim file the rule decides, not the last listed offsets") {
  auto files = zone_files{};
  const auto lisbon = files.read(file_with_rule(
    {{sys_days{1995y / 3 / 26} + 1h, 2h, true, "CEST"},
     {sys_days{1995y / 9 / 24} + 1h, 1h, false, "CET"},
     {sys_days{1996y / 3 / 31} + 1h, 1h, true, "WEST"}},
    "WET0WEST,M3.5.0/1,M10.5.0"));
  const auto nuuk = files.read(file_with_rule(
    {{sys_days{2022y / 10 / 30} + 1h, -3h, false, "-03"},
     {sys_days{2023y / 3 / 26} + 1h, -2h, false, "-02"},
     {sys_days{2023y / 10 / 29} + 1h, -2h, false, "-02"}},
    "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"));
  REQUIRE(lisbon);
  REQUIRE(nuuk);
  const auto winter = sys_days{2030y / 1 / 1};
  const auto summer = sys_days{2030y / 7 / 1};
  CHECK(lisbon->at(winter).offset == 0h);
  CHECK(lisbon->at(summer).offset == 1h);
  CHECK(nuuk->at(winter).offset == -2h);
  CHECK(nuuk->at(summer).offset == -1h);
  for (const auto& x : {*lisbon, *nuuk}) {
    CHECK(x.at(summer).begin == sys_days{2030y / 3 / 31} + 1h);
    CHECK(x.at(summer).end == sys_days{2030y / 10 / 27} + 1h);
  }
}
