#include "apps/node/parts.hpp"

#include "apps/inject/parts.hpp"
#include "apps/jobs/parts.hpp"
#include "apps/node/access_parts.hpp"
#include "apps/node/call_policy_part.hpp"
#include "apps/node/documents_parts.hpp"
#include "apps/node/front_parts.hpp"
#include "apps/node/operations_part.hpp"
#include "apps/node/sql_group_parts.hpp"
#include "cluster/founding_parts.hpp"
#include "cluster/link_parts.hpp"
#include "cluster/parts.hpp"
#include "monitor/alerts/parts.hpp"
#include "monitor/capacity/parts.hpp"
#include "monitor/http_parts.hpp"
#include "monitor/journal/parts.hpp"
#include "monitor/parts.hpp"
#include "monitor/series_parts.hpp"
#include "registry/parts.hpp"
#include "router/data_parts.hpp"
#include "router/entity_parts.hpp"
#include "router/http_parts.hpp"
#include "router/parts.hpp"
#include "router/redis_parts.hpp"
#include "router/sql/parts.hpp"
#include "router/web_session/parts.hpp"
#include "storage/parts.hpp"

namespace troupe::apps {

const std::vector<parts::part>& node_parts() {
  static const auto result = parts::in_start_order({
    node_part(),
    inject_part(),
    cluster::links_part(),
    cluster::founding_part(),
    cluster::membership_part(),
    registry::registry_part(),
    storage::shards_part(),
    storage::placement_part(),
    router::client_tls_part(),
    router::data_part(),
    router::redis_part(),
    router::slots_part(),
    router::lost_records_part(),
    router::backups_part(),
    router::calls_part(),
    router::entities_part(),
    router::explain_part(),
    router::web_sessions_part(),
    monitor::monitor_part(),
    monitor::traffic_part(),
    monitor::series_part(),
    monitor::usage_part(),
    monitor::journal_part(),
    monitor::alerts_part(),
    monitor::capacity_part(),
    jobs::jobs_part(),
    front_part(),
    router::sql_part(),
    sql_group_part(),
    call_policy_part(),
    operations_part(),
    keys_part(),
    documents_part(),
    services_part(),
  });
  return result;
}

} // namespace troupe::apps
