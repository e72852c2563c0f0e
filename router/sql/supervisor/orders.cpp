#include "router/sql/supervisor/orders.hpp"

namespace troupe::sql {

std::string_view to_string(order_kind x) {
  switch (x) {
    case order_kind::check:
      return "check";
    case order_kind::seal:
      return "seal";
    case order_kind::open:
      return "open";
    case order_kind::close:
      return "close";
    case order_kind::admit:
      return "admit";
    case order_kind::follow:
      return "follow";
    case order_kind::confirm:
      return "confirm";
    case order_kind::wait_for_slaves:
      return "wait for slaves";
    case order_kind::go_alone:
      return "go alone";
    case order_kind::dismiss:
      return "dismiss";
    case order_kind::acknowledge:
      return "acknowledge";
    case order_kind::stop_events:
      return "stop events";
    case order_kind::adopt:
      return "adopt";
    case order_kind::take_domain:
      return "take domain";
    case order_kind::conform:
      return "conform";
  }
  return "?";
}

std::string_view to_string(sql_job_kind x) {
  switch (x) {
    case sql_job_kind::install:
      return "install";
    case sql_job_kind::start:
      return "start";
    case sql_job_kind::restart:
      return "restart";
    case sql_job_kind::replay:
      return "replay";
    case sql_job_kind::copy:
      return "copy";
    case sql_job_kind::cut_log:
      return "cut log";
    case sql_job_kind::keep_log:
      return "keep log";
  }
  return "?";
}

} // namespace troupe::sql
