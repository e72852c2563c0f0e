#include "router/sql/supervisor/orders.hpp"

namespace troupe::router {

std::string_view to_string(sql_order_kind x) {
  switch (x) {
    case sql_order_kind::check:
      return "check";
    case sql_order_kind::seal:
      return "seal";
    case sql_order_kind::open:
      return "open";
    case sql_order_kind::close:
      return "close";
    case sql_order_kind::admit:
      return "admit";
    case sql_order_kind::follow:
      return "follow";
    case sql_order_kind::confirm:
      return "confirm";
    case sql_order_kind::wait_for_slaves:
      return "wait for slaves";
    case sql_order_kind::go_alone:
      return "go alone";
    case sql_order_kind::dismiss:
      return "dismiss";
    case sql_order_kind::acknowledge:
      return "acknowledge";
    case sql_order_kind::stop_events:
      return "stop events";
    case sql_order_kind::adopt:
      return "adopt";
    case sql_order_kind::take_domain:
      return "take domain";
    case sql_order_kind::conform:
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

} // namespace troupe::router
