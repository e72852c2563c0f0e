/// Forwarding header: apps include it for the interfaces `lab::workload` (their load and checks in
/// fault tests) and its environment, `lab::stage`.
#pragma once

#include "apps/lab/plan/workload.hpp"
