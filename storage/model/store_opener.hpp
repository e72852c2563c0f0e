/// How a node opens the stores of its replicas: on disk in production, in memory in simulations.
#pragma once

#include "storage/model/hard_state.hpp"
#include "storage/model/store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace troupe::storage {

/// Opens a store in a replica's directory. 0 is the first one: it is created if it never
/// existed.
using store_opener = std::function<expected<std::shared_ptr<store>>(
  const std::string& directory, store_number number)>;

/// Reads all of a copy of a store (`store::copy_to`) in `directory`, and returns its position.
/// Fails with `ec::corrupt` if it is damaged. Changes nothing.
using copy_checker = std::function<expected<position>(const std::string& directory)>;

} // namespace troupe::storage
