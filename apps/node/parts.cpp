#include "apps/node/parts.hpp"

#include "actors/limits/parts.hpp"
#include "apps/base/build_words.hpp"
#include "apps/inject/parts.hpp"
#include "apps/node/config_keys.hpp"
#include "cluster/link/parts.hpp"
#include "monitor/stats/parts.hpp"
#include "registry/parts.hpp"
#include "router/actors/entities/parts.hpp"
#include "router/actors/inspection/parts.hpp"
#include "router/actors/jobs/parts.hpp"
#include "router/actors/listing/parts.hpp"
#include "router/actors/types/parts.hpp"
#include "router/address/parts.hpp"
#include "router/backups/parts.hpp"
#include "router/calls/parts.hpp"
#include "router/data/parts.hpp"
#include "router/documents/parts.hpp"
#include "router/dubbo/registry/parts.hpp"
#include "router/grpc/port/parts.hpp"
#include "router/http/parts.hpp"
#include "router/issuers/parts.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/sessions/parts.hpp"
#include "router/tracing/parts.hpp"
#include "router/zookeeper/port/parts.hpp"
#include "storage/shards/parts.hpp"

#ifndef TROUPE_WITHOUT_FRONT
#  include "router/front/proxy/parts.hpp"
#endif
#ifndef TROUPE_WITHOUT_SQL
#  include "router/sql/advice/commands.hpp"
#  include "router/sql/port/parts.hpp"
#endif

namespace troupe::apps {

#ifndef TROUPE_WITHOUT_FRONT
namespace {

std::vector<router::front::action> front_actions() {
  auto result = router::front::cache_actions();
  for (const auto& more :
       {router::front::limits_actions(), router::front::room_actions()})
    result.insert(result.end(), more.begin(), more.end());
  return result;
}

} // namespace
#endif

// NOLINTNEXTLINE(readability-function-size): the body is one list of parts.
const std::vector<parts::part>& node_parts() {
  static const auto result = parts::in_start_order({
    node_part(),
    inject_part(),
    actors::limits_part(),
    storage::space_part(),
    cluster::links_part(),
    cluster::founding_part(),
    cluster::membership_part(),
    registry::registry_part(),
    storage::clocks_part(),
    storage::shards_part(),
    storage::sickness_part(),
    storage::placement_part(),
    router::client_tls_part(),
    router::data_part(),
    router::address_part(),
    router::redis::pubsub_part(),
    router::redis::redis_databases_part(),
    router::redis::redis_scripts_part(),
    router::redis::redis_part(),
    router::redis::redis_import_part(),
    router::redis::redis_statistics_part(),
    router::slots_part(),
    router::lost_records_part(),
    router::backups_part(),
    router::tracing_part(),
    router::calls_part(),
    router::entities_part(),
    router::types_part(),
    router::listing_part(),
    router::inspection_part(),
    router::explain_part(),
    router::streams_part(),
    router::grpc::grpc_part(),
    router::web_sessions_part(),
    monitor::monitor_part(),
    monitor::traffic_part(),
    monitor::series_part(),
    monitor::usage_part(),
    monitor::live_part(),
    monitor::journal_part(),
    monitor::alerts_part(),
    monitor::health_part(),
    monitor::capacity_part(),
    monitor::inventory_part(program_commit()),
    monitor::settings_part(listed_settings),
    jobs::jobs_part(),
#ifndef TROUPE_WITHOUT_FRONT
    router::front::front_part(front_actions()),
    router::front::front_cache_part(),
    router::front::front_limits_part(),
    router::front::front_room_part(),
    router::front::certificates_part(),
#endif
#ifndef TROUPE_WITHOUT_SQL
    sql::sql_part(),
    sql::sql_keeper_part(),
    sql::sql_advice_part(),
    sql::sql_moves_part(),
    sql::sql_group_part(),
#endif
    zookeeper::zookeeper_part(),
    router::call_policy_part(),
    router::grpc::providers_part(),
    dubbo::dubbo_part(),
    router::operations_part(),
    router::keys_part(),
    router::issuers_part(),
    router::join_part(),
    router::documents_part(),
    services_part(),
  });
  return result;
}

std::vector<local_action> local_actions() {
  return {
#ifndef TROUPE_WITHOUT_SQL
    {"sql", sql::is_sql_log_check, sql::log_query, sql::check_sql_log},
#endif
  };
}

} // namespace troupe::apps
