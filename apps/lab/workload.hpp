/// Forwarding header: apps include it for the interfaces `lab::workload` and `lab::stage`.
#pragma once

#include "apps/lab/plan/workload.hpp"
