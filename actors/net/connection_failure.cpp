#include "actors/net/connection_failure.hpp"

#include <utility>

namespace troupe::actors {

namespace {

std::function<void(const char*)> failure_report;

} // namespace

void on_connection_failure(std::function<void(const char* why)> report) {
  failure_report = std::move(report);
}

void report_connection_failure(const std::exception& why) {
  if (failure_report)
    failure_report(why.what());
}

} // namespace troupe::actors
