/// A precompiled header with the most used actor interfaces, to instantiate their templates once.
/// Changing any header included from here rebuilds everything, so add only stable ones.
#pragma once

#include "actors/engine/wake_timer.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/view.hpp"
#include "cluster/membership/messages.hpp"
#include "cmake/precompiled_base.hpp"
#include "registry/messages.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/shards/messages.hpp"
