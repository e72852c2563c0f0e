#include "router/sql/supervisor/stored_programs.hpp"

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Writes nothing to the binlog if the list is right. No transaction that writes may also read
// mysql.event: with an Aria table it has no two-phase commit, and a crashed master that has
// such a transaction at the end of its binlog cannot cut it.
constexpr auto update_event_list = std::string_view{R"(
  FOR x IN (SELECT db, name FROM mysql.troupe_disabled_events WHERE (db, name) NOT IN
    (SELECT db, name FROM mysql.event WHERE status <> 'ENABLED'))
  DO DELETE FROM mysql.troupe_disabled_events WHERE db = x.db AND name = x.name; END FOR;
  FOR x IN (SELECT db, name FROM mysql.event WHERE status <> 'ENABLED' AND (db, name) NOT IN
    (SELECT db, name FROM mysql.troupe_disabled_events))
  DO INSERT IGNORE INTO mysql.troupe_disabled_events VALUES (x.db, x.name); END FOR;)"};

} // namespace

std::string creation_of(const own_table& x) {
  return fmt::format(
    "CREATE TABLE IF NOT EXISTS mysql.{} ({}) ENGINE = InnoDB", x.name, x.columns);
}

std::string create_tables() {
  return fmt::format("{}; {};", creation_of(own_tables[0]), creation_of(own_tables[1]));
}

// The account of troupe may write on a read-only server, so the statement has to look.
std::string heartbeat_script() {
  return fmt::format(
    R"(BEGIN NOT ATOMIC
IF @@global.read_only = 0 THEN
  IF (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'mysql'
      AND table_name IN ('troupe_heartbeat', 'troupe_disabled_events')) < 2 THEN {}
  END IF; {}
  INSERT INTO mysql.troupe_heartbeat VALUES (1, 1) ON DUPLICATE KEY UPDATE beats = beats + 1;
END IF;
END)",
    create_tables(), update_event_list);
}

std::string next_heartbeat_script() {
  return fmt::format(
    R"(BEGIN NOT ATOMIC
IF @@global.read_only = 0 THEN {}
  UPDATE mysql.troupe_heartbeat SET beats = beats + 1 WHERE id = 1;
END IF;
END)",
    update_event_list);
}

std::string list_events() {
  return fmt::format(
    R"(BEGIN NOT ATOMIC
DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
IF @@global.read_only = 0 THEN {}
END IF;
END)",
    update_event_list);
}

// Without a heartbeat, no master has made the list. ALTER EVENT replaces the definer and the
// character set by those of the session, so it names the one and the other is put back. No
// error may keep a master from opening.
std::string take_events() {
  return R"(BEGIN NOT ATOMIC
DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
FOR x IN (
  SELECT e.db, e.name, e.definer, SUBSTRING_INDEX(e.definer, '@', -1) AS host, e.created,
    e.modified, e.character_set_client, e.collation_connection, e.db_collation,
    IF(d.db IS NULL, 'ENABLE', 'DISABLE') AS action
  FROM mysql.event e LEFT JOIN mysql.troupe_disabled_events d USING (db, name)
  WHERE e.status <> IF(d.db IS NULL, 'ENABLED', 'DISABLED')
    AND EXISTS (SELECT 1 FROM mysql.troupe_heartbeat))
DO BEGIN
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
  EXECUTE IMMEDIATE CONCAT(
    'ALTER DEFINER = ',
    QUOTE(LEFT(x.definer, CHAR_LENGTH(x.definer) - CHAR_LENGTH(x.host) - 1)),
    IF(x.host = '', '', CONCAT('@', QUOTE(x.host))),
    ' EVENT `', REPLACE(x.db, '`', '``'), '`.`', REPLACE(x.name, '`', '``'), '` ', x.action);
  UPDATE mysql.event SET created = x.created, modified = x.modified,
    character_set_client = x.character_set_client,
    collation_connection = x.collation_connection, db_collation = x.db_collation
  WHERE db = x.db AND name = x.name;
END; END FOR;
END)";
}

// A commit that has begun goes on, and the slaves should get it. So the statement waits for
// the end of the connections, but only for a second, because a rollback can take long.
std::string end_clients_script() {
  return R"(BEGIN NOT ATOMIC
DECLARE rounds INT DEFAULT 0;
DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;
FOR x IN (
  SELECT id FROM information_schema.processlist WHERE id <> CONNECTION_ID()
    AND user <> 'system user' AND command NOT IN ('Binlog Dump', 'Daemon'))
DO KILL CONNECTION x.id; END FOR;
WHILE rounds < 200
  AND EXISTS (SELECT 1 FROM information_schema.processlist WHERE command = 'Killed')
DO SET rounds = rounds + 1 + SLEEP(0.005); END WHILE;
END)";
}

} // namespace troupe::sql
