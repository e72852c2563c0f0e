/// The scenario of `chaos run` without a file.
#pragma once

#include <string_view>

namespace troupe::lab {

inline constexpr auto default_scenario_name = "default";

/// A master dies, another one is cut off, and then all nodes die.
inline constexpr auto default_scenario = std::string_view{R"(
[cluster]
nodes = 3
shards = 2
replicas = 3

[clients]
count = 1
keys = 2

[run]
seconds = 10

[[fault]]
at = "2 s"
kind = "kill"
target = "master:1"
for = "2 s"

[[fault]]
at = "5 s"
kind = "isolate"
target = "master:2"
for = "2 s"

[[fault]]
at = "8 s"
kind = "kill_all"
for = "500 ms"
)"};

} // namespace troupe::lab
