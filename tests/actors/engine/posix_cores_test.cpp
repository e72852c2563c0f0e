#include "actors/engine/posix_cores.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::actors {

namespace {

struct groups_fixture {
  void write(std::string_view name, std::string_view text) const {
    const auto file = std::filesystem::path{root.path()} / name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream{file} << text;
  }

  [[nodiscard]] std::size_t limit() const { return core_limit(root.path()).value_or(0); }

  test::temporary_directory root;
};

} // namespace

TEST_CASE_FIXTURE(groups_fixture, "core_limit: the lowest of all groups above counts") {
  CHECK(limit() == 0);
  write("proc/self/cgroup", "0::/pods/shop\n");
  write("sys/fs/cgroup/pods/shop/cpu.max", "max 100000\n");
  CHECK(limit() == 0);
  write("sys/fs/cgroup/pods/shop/cpu.max", "800000 100000\n");
  CHECK(limit() == 8);
  write("sys/fs/cgroup/pods/cpu.max", "250000 100000\n");
  CHECK(limit() == 3);
}

TEST_CASE_FIXTURE(
  groups_fixture, "core_limit: a container of version 1 sees only its group") {
  write("proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/1f\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  CHECK(limit() == 0);
  write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
  CHECK(limit() == 1);
}

} // namespace troupe::actors
