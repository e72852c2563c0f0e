#include "router/sql/protocol/functions.hpp"

#include "router/sql/protocol/words.hpp"

#include <string_view>
#include <unordered_set>

namespace troupe::router {

namespace {

// A function that is missing here costs speed only: the master executes it.
constexpr auto plain_calls = std::string_view{
  // Keywords and types.
  "against all and any array as between binary by case char character columns datetime "
  "dec decimal distinct distinctrow div double duplicate else escape except exists "
  "float from group having in index int integer intersect interval is join json_table "
  "key like limit match mod nchar not numeric of on or over partition regexp returning "
  "rlike row select set some straight_join then to union using value values varbinary "
  "varchar when where with xor "
  // Conditions and conversions.
  "cast coalesce convert decode_oracle default greatest if ifnull isnull least "
  "name_const nullif nvl nvl2 "
  // Aggregates and windows.
  "avg bit_and bit_or bit_xor count cume_dist dense_rank first_value group_concat "
  "json_arrayagg json_objectagg lag last_value lead max median min nth_value ntile "
  "percent_rank percentile_cont percentile_disc rank row_number rownum std stddev "
  "stddev_pop stddev_samp sum var_pop var_samp variance "
  // Numbers.
  "abs acos asin atan atan2 bin bit_count ceil ceiling conv cos cot crc32 crc32c "
  "degrees exp floor format ln log log10 log2 oct pi pow power radians rand round sign "
  "sin sqrt tan truncate "
  // Texts.
  "aes_decrypt aes_encrypt ascii bit_length char_length character_length charset chr "
  "coercibility collation compress concat concat_ws elt export_set extractvalue field "
  "find_in_set from_base64 hex inet6_aton inet6_ntoa inet_aton inet_ntoa insert instr "
  "is_ipv4 is_ipv6 lcase left length lengthb locate lower lpad ltrim make_set md5 mid "
  "natural_sort_key octet_length ord position quote regexp_instr regexp_replace "
  "regexp_substr repeat replace reverse right rpad rtrim sformat sha sha1 sha2 soundex "
  "space strcmp substr substring substring_index to_base64 to_char trim ucase "
  "uncompress uncompressed_length unhex updatexml upper uuid weight_string "
  // Time.
  "add_months adddate addtime convert_tz curdate current_date current_time "
  "current_timestamp curtime date date_add date_format date_sub datediff day dayname "
  "dayofmonth dayofweek dayofyear extract from_days from_unixtime get_format hour "
  "last_day localtime localtimestamp makedate maketime microsecond minute month "
  "monthname now period_add period_diff quarter sec_to_time second str_to_date subdate "
  "subtime sysdate time time_format time_to_sec timediff timestamp timestampadd "
  "timestampdiff to_days to_seconds unix_timestamp utc_date utc_time utc_timestamp week "
  "weekday weekofyear year yearweek "
  // JSON.
  "json_array json_array_append json_array_insert json_compact json_contains "
  "json_contains_path json_depth json_detailed json_equals json_exists json_extract "
  "json_insert json_keys json_length json_loose json_merge json_merge_patch "
  "json_merge_preserve json_normalize json_object json_overlaps json_query json_quote "
  "json_remove json_replace json_search json_set json_type json_unquote json_valid "
  "json_value "
  // Geometry.
  "mbrcontains mbrintersects mbrwithin point st_area st_asbinary st_asgeojson st_astext "
  "st_aswkb st_buffer st_centroid st_contains st_distance st_distance_sphere "
  "st_envelope st_geomfromgeojson st_geomfromtext st_geomfromwkb st_intersects "
  "st_length st_pointfromtext st_srid st_within st_x st_y "
  // The session, as far as each connection has it.
  "benchmark current_user database schema sleep "};

// At MySQL, these of them would be stored functions.
constexpr auto mariadb_calls = std::string_view{
  "add_months chr crc32c decode_oracle json_compact json_detailed json_equals json_exists "
  "json_loose json_normalize json_query lengthb median natural_sort_key nvl nvl2 "
  "percentile_cont percentile_disc rownum sformat to_char"};

constexpr auto mysql_calls = std::string_view{
  "any_value bin_to_uuid grouping is_uuid json_pretty json_schema_valid json_storage_size "
  "regexp_like st_latitude st_longitude uuid_to_bin"};

std::unordered_set<std::uint64_t> ids_of_calls(std::string_view text) {
  auto result = std::unordered_set<std::uint64_t>{};
  auto words = sql_words{text, {}};
  for (auto x = words.next(); x.what != sql_word::kind::end; x = words.next())
    result.insert(x.id);
  return result;
}

} // namespace

bool is_plain_sql_call(std::uint64_t id, bool is_mysql) {
  static const auto all = ids_of_calls(plain_calls);
  if (!is_mysql)
    return all.contains(id);
  static const auto missing = ids_of_calls(mariadb_calls);
  static const auto added = ids_of_calls(mysql_calls);
  return all.contains(id) ? !missing.contains(id) : added.contains(id);
}

} // namespace troupe::router
