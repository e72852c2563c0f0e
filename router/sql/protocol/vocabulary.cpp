#include "router/sql/protocol/vocabulary.hpp"

#include "router/sql/protocol/lexer.hpp"

#include <array>
#include <cstddef>

namespace troupe::sql {

namespace {

/// A hash table of words that is filled at compile time.
template <std::size_t Size>
class word_table {
public:
  /// @pre each word has a blank behind it, and there are fewer than `Size`.
  constexpr explicit word_table(std::string_view words) {
    for (auto end = words.find(' '); end != words.npos; end = words.find(' ')) {
      const auto id = sql_id(words.substr(0, end));
      ids_[place_of(id)] = id;
      words.remove_prefix(end + 1);
    }
  }

  [[nodiscard]] constexpr bool contains(std::uint64_t id) const {
    return id != 0 && ids_[place_of(id)] == id;
  }

private:
  [[nodiscard]] constexpr std::size_t place_of(std::uint64_t id) const {
    auto result = id % Size;
    while (ids_[result] != 0 && ids_[result] != id)
      result = (result + 1) % Size;
    return result;
  }

  std::array<std::uint64_t, Size> ids_{};
};

constexpr auto reserved_words = word_table<1'024>{
  "accessible add all alter analyze and as asc asensitive before between bigint binary "
  "blob both by call cascade case change char character check collate column condition "
  "constraint continue convert create cross current_date current_time current_timestamp "
  "current_user cursor databases day_hour day_microsecond day_minute day_second dec "
  "decimal declare default delayed delete desc describe deterministic distinct "
  "distinctrow div double drop dual each else elseif enclosed escaped except exists exit "
  "explain false fetch float float4 float8 for force foreign from fulltext grant group "
  "having high_priority hour_microsecond hour_minute hour_second if ignore in index "
  "infile inner inout insensitive insert int int1 int2 int3 int4 int8 integer intersect "
  "interval into is iterate join key keys kill leading leave left like limit linear "
  "lines load localtime localtimestamp lock long longblob longtext loop low_priority "
  "match maxvalue mediumblob mediumint mediumtext middleint minute_microsecond "
  "minute_second mod modifies natural no_write_to_binlog not null numeric on optimize "
  "optionally or order out outer outfile over partition precision primary procedure "
  "purge range read read_write reads real recursive references regexp release rename "
  "repeat replace require resignal restrict return revoke right rlike row_number rows "
  "schemas second_microsecond select sensitive separator set show signal smallint "
  "spatial specific sql sql_big_result sql_calc_found_rows sql_small_result sqlexception "
  "sqlstate sqlwarning ssl starting straight_join table terminated then tinyblob tinyint "
  "tinytext to trailing trigger true undo union unique unlock unsigned update usage use "
  "using utc_date utc_time utc_timestamp values varbinary varchar varcharacter varying "
  "when where while with write xor year_month zerofill "};

constexpr auto time_units = word_table<64>{
  "microsecond second minute hour day week month quarter year second_microsecond "
  "minute_microsecond minute_second hour_microsecond hour_second hour_minute "
  "day_microsecond day_second day_minute day_hour year_month sql_tsi_second "
  "sql_tsi_minute sql_tsi_hour sql_tsi_day sql_tsi_week sql_tsi_month sql_tsi_quarter "
  "sql_tsi_year "};

constexpr auto aggregate_functions = word_table<64>{
  "avg bit_and bit_or bit_xor count max min std stddev stddev_pop stddev_samp sum "
  "var_pop var_samp variance "};

constexpr auto ordered_functions
  = word_table<16>{"group_concat json_arrayagg json_objectagg st_collect "};

constexpr auto varying_functions = word_table<64>{
  "any_value connection_id current_role encrypt rand random_bytes rownum session_user "
  "sys_guid sysdate system_user user uuid uuid_short uuid_v4 uuid_v7 version "};

constexpr auto session_functions = word_table<64>{
  "binlog_gtid_pos found_rows get_lock is_free_lock is_used_lock last_insert_id lastval "
  "load_file master_gtid_wait master_pos_wait nextval release_all_locks release_lock "
  "row_count setval source_pos_wait wait_for_executed_gtid_set "};

// A function that is missing here costs speed only: the master executes it.
constexpr auto plain_calls = word_table<1'024>{
  // Keywords and types.
  "against all and any array as between binary by case char character columns datetime "
  "dec decimal distinct distinctrow div double duplicate else escape except exists "
  "float from group having in index int integer intersect interval is join json_table "
  "key like limit match mod nchar not numeric of on or over partition regexp returning "
  "rlike row select set some straight_join then to union using value values varbinary "
  "varchar when where with xor "
  // Conditions and conversions.
  "cast coalesce convert default greatest if ifnull isnull least name_const nullif "
  // Windows.
  "cume_dist dense_rank first_value lag last_value lead nth_value ntile percent_rank "
  "rank row_number "
  // Numbers.
  "abs acos asin atan atan2 bin bit_count ceil ceiling conv cos cot crc32 degrees exp "
  "floor format ln log log10 log2 oct pi pow power radians rand round sign sin sqrt tan "
  "truncate "
  // Texts.
  "aes_decrypt aes_encrypt ascii bit_length char_length character_length charset "
  "coercibility collation compress concat concat_ws elt export_set extractvalue field "
  "find_in_set from_base64 hex inet6_aton inet6_ntoa inet_aton inet_ntoa insert instr "
  "is_ipv4 is_ipv6 lcase left length locate lower lpad ltrim make_set md5 mid "
  "octet_length ord position quote regexp_instr regexp_replace regexp_substr repeat "
  "replace reverse right rpad rtrim sha sha1 sha2 soundex space strcmp substr substring "
  "substring_index to_base64 trim ucase uncompress uncompressed_length unhex updatexml "
  "upper uuid weight_string "
  // Time.
  "adddate addtime convert_tz curdate current_date current_time current_timestamp "
  "curtime date date_add date_format date_sub datediff day dayname dayofmonth dayofweek "
  "dayofyear extract from_days from_unixtime get_format hour last_day localtime "
  "localtimestamp makedate maketime microsecond minute month monthname now period_add "
  "period_diff quarter sec_to_time second str_to_date subdate subtime sysdate time "
  "time_format time_to_sec timediff timestamp timestampadd timestampdiff to_days "
  "to_seconds unix_timestamp utc_date utc_time utc_timestamp week weekday weekofyear "
  "year yearweek "
  // JSON.
  "json_array json_array_append json_array_insert json_contains json_contains_path "
  "json_depth json_extract json_insert json_keys json_length json_merge "
  "json_merge_patch json_merge_preserve json_object json_overlaps json_quote "
  "json_remove json_replace json_search json_set json_type json_unquote json_valid "
  "json_value "
  // Geometry.
  "mbrcontains mbrintersects mbrwithin point st_area st_asbinary st_asgeojson st_astext "
  "st_aswkb st_buffer st_centroid st_contains st_distance st_distance_sphere "
  "st_envelope st_geomfromgeojson st_geomfromtext st_geomfromwkb st_intersects "
  "st_length st_pointfromtext st_srid st_within st_x st_y "
  // The session, as far as each connection has it.
  "benchmark current_user database schema sleep "};

// At the other kind of server, these would be stored functions.
constexpr auto mariadb_calls = word_table<64>{
  "add_months chr crc32c decode_oracle json_compact json_detailed json_equals "
  "json_exists json_loose json_normalize json_query lengthb median natural_sort_key nvl "
  "nvl2 percentile_cont percentile_disc rownum sformat to_char "};
constexpr auto mysql_calls = word_table<32>{
  "any_value bin_to_uuid grouping is_uuid json_pretty json_schema_valid "
  "json_storage_size regexp_like st_collect st_latitude st_longitude uuid_to_bin "};

// A slot may execute these, but no slave: some servers lack them.
constexpr auto more_pure_functions = word_table<256>{
  "column_add column_check column_create column_delete column_exists column_get "
  "column_json column_list decode encode format_bytes geomfromtext is_ipv4_compat "
  "is_ipv4_mapped linestring mbrcoveredby mbrcovers mbrdisjoint mbrequals mbroverlaps "
  "mbrtouches multilinestring multipoint multipolygon password polygon st_aswkt "
  "st_crosses st_difference st_disjoint st_equals st_geometryfromtext st_geometrytype "
  "st_intersection st_isempty st_isvalid st_numpoints st_overlaps st_touches "
  "st_transform st_union "};

} // namespace

bool is_reserved_word(std::uint64_t id, bool is_mysql) {
  constexpr auto offset = sql_id("offset");
  constexpr auto returning = sql_id("returning");
  return reserved_words.contains(id) || (!is_mysql && (id == offset || id == returning));
}

bool is_time_unit(std::uint64_t id) { return time_units.contains(id); }

bool is_aggregate(std::uint64_t id) {
  return aggregate_functions.contains(id) || ordered_functions.contains(id);
}

bool is_plain_call(std::uint64_t id, bool is_mysql) {
  if (mysql_calls.contains(id))
    return is_mysql;
  return plain_calls.contains(id) || is_aggregate(id)
         || (!is_mysql && mariadb_calls.contains(id));
}

function function_of(std::uint64_t id) {
  if (aggregate_functions.contains(id))
    return function::aggregate;
  if (ordered_functions.contains(id))
    return function::ordered_aggregate;
  if (varying_functions.contains(id))
    return function::varying;
  if (session_functions.contains(id))
    return function::of_session;
  const auto is_pure = reserved_words.contains(id) || is_plain_call(id, false)
                       || mysql_calls.contains(id) || more_pure_functions.contains(id);
  return is_pure ? function::pure : function::unknown;
}

bool is_sql_server_database(std::string_view name) {
  return name == "mysql" || name == "sys"
         || (name.size() == 18 && (sql_id(name) == sql_id("information_schema") || sql_id(name) == sql_id("performance_schema")));
}

} // namespace troupe::sql
