/// A precompiled header for clang builds: the headers that most sources need and that seldom
/// change. A source still includes what it uses, because g++ compiles it without this file.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/log.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/random.hpp"

#include <algorithm>
#include <any>
#include <array>
#include <charconv>
#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>
#include <google/protobuf/generated_message_reflection.h>
#include <google/protobuf/map_field_inl.h>
#include <google/protobuf/message.h>
