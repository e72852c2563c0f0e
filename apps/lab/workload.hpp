/// The path by which apps include what a workload is written with.
#pragma once

#include "apps/lab/plan/workload.hpp"
