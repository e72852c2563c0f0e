#include "actors/limits/posix_resources.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>

namespace troupe::actors {
namespace {

struct cgroup_files {
  void write(const std::string& path, const std::string& text) const {
    const auto full = std::filesystem::path{root.path() + path};
    std::filesystem::create_directories(full.parent_path());
    std::ofstream{full} << text;
  }
  [[nodiscard]] std::uint64_t limit() const {
    return cgroup_memory_bytes(root.path()).value_or(0);
  }

  troupe::test::temporary_directory root;
};

TEST_CASE_FIXTURE(cgroup_files, "memory budget: the lowest limit above a cgroup counts") {
  CHECK(limit() == 0);
  write("/proc/self/cgroup", "0::/system.slice/troupe.service\n");
  write("/sys/fs/cgroup/system.slice/troupe.service/memory.max", "max\n");
  CHECK(limit() == 0);
  write("/sys/fs/cgroup/system.slice/memory.max", "5000\n");
  write("/sys/fs/cgroup/other.slice/memory.max", "10\n");
  CHECK(limit() == 5'000);
  write("/sys/fs/cgroup/system.slice/troupe.service/memory.max", "4000\n");
  CHECK(limit() == 4'000);
}

TEST_CASE_FIXTURE(cgroup_files, "memory budget: soft and hidden limits count") {
  write("/proc/self/cgroup", "4:memory:/task/a\n0::/a\n");
  write("/sys/fs/cgroup/memory/memory.stat", "cache 5\nhierarchical_memory_limit 7000\n");
  CHECK(cgroup_memory_bytes(root.path()).value_or(0) == 7'000);
  write("/sys/fs/cgroup/a/memory.high", "6000\n");
  CHECK(cgroup_memory_bytes(root.path()).value_or(0) == 6'000);
}

TEST_CASE_FIXTURE(
  cgroup_files, "memory budget: a container of version 1 sees its limit") {
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/a\nnonsense\n4:memory:/docker/a\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  CHECK(limit() == 0);
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n");
  CHECK(limit() == 3'000);
}

TEST_CASE("memory budget: the setting goes before the machine") {
  CHECK(memory_budget_bytes(123) == 123);
  CHECK(memory_budget_bytes(0) > 1'000'000);
}

} // namespace
} // namespace troupe::actors
