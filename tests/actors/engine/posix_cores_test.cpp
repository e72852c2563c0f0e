#include "actors/engine/posix_cores.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string>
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

TEST_CASE_FIXTURE(groups_fixture, "core_limit: it finds a group inside a container") {
  write("proc/self/cgroup", "4:cpu,cpuacct:/lxc\\x2da/system.slice/a:b\n0::/\n");
  write(
    "proc/self/mountinfo",
    "30 2 0:7 /other /g/other rw - cgroup cgroup rw,cpu,cpuacct\n"
    "31 2 0:8 / /g/set rw - cgroup cgroup rw,cpuset\n"
    "32 2 0:7 /lxc\\134x2da /g/cpu,cpuacct rw shared:9 - cgroup cgroup rw,cpu,cpuacct\n");
  for (const auto* group : {"g/other/", "g/set/", "g/cpu,cpuacct/system.slice/a:b/"})
    write(std::string{group} + "cpu.cfs_period_us", "100000\n");
  write("g/other/cpu.cfs_quota_us", "100000\n");
  write("g/set/cpu.cfs_quota_us", "100000\n");
  write("g/cpu,cpuacct/system.slice/a:b/cpu.cfs_quota_us", "400000\n");
  CHECK(limit() == 4);
}

TEST_CASE_FIXTURE(
  groups_fixture, "core_limit: a pod of version 2 is the root of its groups") {
  write("proc/self/cgroup", "0::/\n");
  write("proc/self/mountinfo", "30 2 0:7 / /sys/fs/cgroup ro - cgroup2 cgroup rw\n");
  write("sys/fs/cgroup/cpu.max", "150000 100000\n");
  CHECK(limit() == 2);
}

} // namespace troupe::actors
