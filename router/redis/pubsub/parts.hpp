/// The part of a node that this folder provides.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Publishes a `pubsub_hub*`, the same object as a `note_reader*`, and a `pubsub_feature*`.
[[nodiscard]] parts::part pubsub_part();

} // namespace troupe::router::redis
