#include "actors/base/assert.hpp"
#include "actors/base/log.hpp"
#include "actors/base/posix_log_file.hpp"

#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe {

namespace {

/// A temporary directory.
struct fixture {
  fixture() {
    auto name = (std::filesystem::temp_directory_path() / "troupe-log-XXXXXX").string();
    REQUIRE(mkdtemp(name.data()) != nullptr);
    directory = name;
  }
  ~fixture() { std::filesystem::remove_all(directory); }

  fixture(const fixture&) = delete;
  fixture& operator=(const fixture&) = delete;

  std::filesystem::path directory;
};

std::string content_of(const std::filesystem::path& file) {
  auto in = std::ifstream{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

std::size_t count_of(const std::string& text, std::string_view part) {
  auto result = std::size_t{0};
  for (auto i = text.find(part); i != std::string::npos; i = text.find(part, i + 1))
    ++result;
  return result;
}

/// Returns the sum of the numbers behind `key`.
std::size_t sum_of(const std::string& text, std::string_view key) {
  auto result = std::size_t{0};
  for (auto i = text.find(key); i != std::string::npos; i = text.find(key, i + 1))
    result += std::stoul(text.substr(i + key.size()));
  return result;
}

/// A log file that takes 64 KiB, and no more until `drain` reads it.
class slow_file {
public:
  explicit slow_file(const std::string& path) {
    REQUIRE(mkfifo(path.c_str(), 0600) == 0);
    end_ = open(path.c_str(), O_RDWR | O_CLOEXEC); // Opening does not wait for a writer.
    REQUIRE(end_ >= 0);
  }
  ~slow_file() { close(end_); }

  slow_file(const slow_file&) = delete;
  slow_file& operator=(const slow_file&) = delete;

  /// Returns everything up to `end`.
  [[nodiscard]] std::string drain() const {
    auto result = std::string{};
    auto buffer = std::array<char, 4096>{};
    while (!result.ends_with(last_line)) {
      const auto size = read(end_, buffer.data(), buffer.size());
      REQUIRE(size > 0);
      result.append(buffer.data(), static_cast<std::size_t>(size));
    }
    return result;
  }
  void end() const { REQUIRE(write(end_, last_line.data(), last_line.size()) > 0); }

private:
  static constexpr auto last_line = std::string_view{"the end\n"};
  int end_ = -1;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "log: a file has each flushed line and is appended to") {
  auto file = directory / "log";
  auto config = log_config{.level = log_level::info, .file = file.string()};
  auto first = log_sink::open(config);
  logger{first->get(), "n1", "test"}.info("one");
  (*first)->flush();
  CHECK(content_of(file).ends_with(" level=info node=n1 part=test msg=one\n"));
  auto second = log_sink::open(config);
  logger{second->get(), "n1", "test"}.info("two");
  second->reset(); // Writes what was not flushed.
  CHECK(content_of(file).find("msg=one\n") != std::string::npos);
  CHECK(content_of(file).ends_with("msg=two\n"));
  CHECK(content_of(file).starts_with("time=20"));
}

TEST_CASE_FIXTURE(fixture, "log: the next line replaces a file that was rotated") {
  const auto file = directory / "new" / "log";
  const auto old = directory / "log.1";
  const auto sink = log_sink::open({.file = file.string()});
  const auto write = [&](std::string_view text) {
    logger{sink->get(), "n1", "test"}.write_line(log_level::info, text, {});
    const auto is_written
      = [&] { return content_of(file).ends_with(std::string{text} + "\n"); };
    for (auto i = 0; i < 60 && !is_written(); ++i)
      (*sink)->flush(); // Waits for a second at most.
    REQUIRE(is_written());
  };
  write("one");
  SUBCASE("renamed") { std::filesystem::rename(file, old); }
  SUBCASE("renamed and created") {
    std::filesystem::rename(file, old);
    std::ofstream{file}.close();
  }
  SUBCASE("copied and truncated") {
    std::filesystem::copy_file(file, old);
    std::filesystem::resize_file(file, 0);
  }
  write("two");
  CHECK(content_of(old).ends_with("msg=one\n"));
  CHECK(content_of(file).starts_with("time="));
  CHECK(count_of(content_of(file), "\n") == 1);
}

TEST_CASE_FIXTURE(
  fixture, "log: lines stay in the old file while no new one can be made") {
  std::filesystem::create_directory(directory / "logs");
  auto sink = log_sink::open({.file = (directory / "logs" / "log").string()});
  std::filesystem::rename(directory / "logs", directory / "moved");
  logger{sink->get(), "n1", "test"}.info("kept");
  sink->reset();
  CHECK(content_of(directory / "moved" / "log").ends_with("msg=kept\n"));
}

TEST_CASE_FIXTURE(fixture, "log: reopening makes an empty file") {
  const auto file = directory / "log";
  auto sink = log_sink::open({.file = file.string()});
  std::filesystem::remove(file);
  (*sink)->reopen();
  sink->reset();
  CHECK(std::filesystem::file_size(file) == 0);
}

TEST_CASE_FIXTURE(fixture, "log: checking a path creates nothing") {
  std::ofstream{directory / "file"}.close();
  CHECK(!check_log_path((directory / "file").string(), missing_folders::refuse));
  CHECK(!check_log_path((directory / "log").string(), missing_folders::refuse));
  CHECK(!check_log_path((directory / "a" / "log").string(), missing_folders::accept));
  CHECK(check_log_path((directory / "a" / "log").string(), missing_folders::refuse));
  CHECK(check_log_path((directory / "file" / "log").string(), missing_folders::accept));
  CHECK(check_log_path(directory.string(), missing_folders::accept));
  CHECK(std::distance(std::filesystem::directory_iterator{directory}, {}) == 1);
}

TEST_CASE_FIXTURE(fixture, "log: a slow file loses lines below warn, and says how many") {
  const auto path = (directory / "log").string();
  const auto file = slow_file{path};
  auto sink = log_sink::open({.file = path, .queue_lines_max = 16});
  const auto log = logger{sink->get(), "n1", "test"};
  constexpr auto count = std::size_t{2'000}; // More than twice what the file takes.
  for (auto i = std::size_t{0}; i < count; ++i)
    log.info("common");
  for (auto i = 0; i < 100; ++i)
    log.warn("important");
  auto read = std::async(std::launch::async, [&file] { return file.drain(); });
  sink->reset();
  file.end();
  const auto text = read.get();
  const auto dropped = sum_of(text, " count=");
  CHECK(count_of(text, "msg=important") == 100);
  CHECK(dropped > 0);
  CHECK(count_of(text, "msg=common") + dropped == count);
}

TEST_CASE_FIXTURE(fixture, "log: nobody waits for a file that takes nothing") {
  const auto path = (directory / "log").string();
  const auto file = slow_file{path};
  auto sink = log_sink::open({.file = path, .queue_lines_max = 16});
  const auto log = logger{sink->get(), "n1", "test"};
  constexpr auto count = std::size_t{4'000};
  for (auto i = std::size_t{0}; i < count; ++i)
    log.error("important");
  auto read = std::async(std::launch::async, [&file] { return file.drain(); });
  sink->reset();
  file.end();
  const auto text = read.get();
  CHECK(count_of(text, "msg=important") < count);
  CHECK(count_of(text, "msg=important") + sum_of(text, " count=") == count);
}

TEST_CASE_FIXTURE(fixture, "log: a failed assertion writes the waiting lines") {
  const auto path = directory / "log";
  const auto child = fork();
  if (child == 0) {
    const auto no_core = rlimit{0, 0};
    setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGABRT, SIG_DFL); // Or doctest would print a report.
    const auto sink = log_sink::open({.file = path.string()});
    const auto rescue = flush_on_failed_assertion{**sink};
    for (auto i = 0; i < 2'000; ++i)
      logger{sink->get(), "n1", "test"}.info("before");
    TROUPE_ASSERT(sink->get() == nullptr);
  }
  auto status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  CHECK(WIFSIGNALED(status));
  CHECK(count_of(content_of(path), "msg=before") == 2'000);
}

} // namespace troupe
