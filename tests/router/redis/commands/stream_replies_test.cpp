// The replies are those of Redis 7.0.15.
#include "tests/router/redis/commands/shown_reply.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: ids only grow") {
  check_dialogue(R"(
xadd x nomkstream 1 a b => $-1
xadd x 0-0 a b => -ERR The ID specified in XADD must be greater than 0-0
xadd x 0-* a b => 0-1
xadd x 5 a b c d => 5-0
xadd x 5-* a b => 5-1
xadd x 5-1 a b => -ERR The ID specified in XADD is equal or smaller than the target stream top item
xadd x 4-* a b => -ERR The ID specified in XADD is equal or smaller than the target stream top item
xadd x 6-x a b => -ERR Invalid stream ID specified as stream command argument
xadd x 6 a b c => -ERR wrong number of arguments for 'xadd' command
xsetid x 5-0 => -ERR The ID specified in XSETID is smaller than the target stream top item
xsetid x 9 entriesadded 2 => -ERR The entries_added specified in XSETID is smaller than the target stream length
xsetid x 9 maxdeletedid 10 => -ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id
xsetid x 9 entriesadded 7 maxdeletedid 3 => +OK
xsetid none 1 => -ERR no such key
xinfo stream x => *[length :3 radix-tree-keys :1 radix-tree-nodes :2 last-generated-id 9-0 max-deleted-entry-id 3-0 entries-added :7 recorded-first-entry-id 0-1 groups :0 first-entry *[0-1 *[a b]] last-entry *[5-1 *[a b]]]
xadd x 18446744073709551615-18446744073709551615 a b => 18446744073709551615-18446744073709551615
xadd x * a b => -ERR The stream has exhausted the last possible ID, unable to add more items
xlen x => :4
type x => +stream
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: ranges and deletions") {
  check_dialogue(R"(
xadd x 1-1 n 1 => 1-1
xadd x 1-2 n 2 => 1-2
xadd x 2-0 n 3 => 2-0
xadd x 3-0 n 4 => 3-0
xrange x 1 1 => *[*[1-1 *[n 1]] *[1-2 *[n 2]]]
xrange x (1-1 (3-0 count 5 => *[*[1-2 *[n 2]] *[2-0 *[n 3]]]
xrevrange x + - count 1 => *[*[3-0 *[n 4]]]
xrange x 3 1 => *[]
xrange x - + count 0 => *-1
xrange none - + count 0 => *[]
xrange x - (0-0 => -ERR invalid end ID for the interval
xrange x (- + => -ERR Invalid stream ID specified as stream command argument
xdel x 1-2 1-2 7 => :1
xdel x 2 wrong => -ERR Invalid stream ID specified as stream command argument
xread count 1 streams x none x 1-1 0 2 => *[*[x *[*[2-0 *[n 3]]]] *[x *[*[3-0 *[n 4]]]]]
xread streams x $ => *-1
xread streams x > => -ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.
xread streams x y 0 => -ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.
xtrim x minid 2 => :1
xadd x maxlen = 1 4 n 5 => 4-0
xtrim x maxlen ~ 0 => :1
exists x => :1
xinfo stream x => *[length :0 radix-tree-keys :0 radix-tree-nodes :1 last-generated-id 4-0 max-deleted-entry-id 1-2 entries-added :5 recorded-first-entry-id 0-0 groups :0 first-entry $-1 last-entry $-1]
xtrim x maxlen 1 limit 1 => -ERR syntax error, LIMIT cannot be used without the special ~ option
xtrim x maxlen 1 minid 1 => -ERR syntax error, MAXLEN and MINID options at the same time are not compatible
xtrim x limit 0 => -ERR syntax error, XTRIM must be called with a trimming strategy
xtrim x maxlen -1 => -ERR The MAXLEN argument must be >= 0.
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: a group delivers each entry once") {
  check_dialogue(R"(
xgroup create x g 0 => -ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.
xgroup create x g $ mkstream => +OK
xgroup create x g 0 => -BUSYGROUP Consumer Group name already exists
xgroup create x h 0 wrong => -ERR unknown subcommand or wrong number of arguments for 'create'. Try XGROUP HELP.
xadd x 1 n 1 => 1-0
xadd x 2 n 2 => 2-0
xadd x 3 n 3 => 3-0
xreadgroup group g ann count 2 streams x > => *[*[x *[*[1-0 *[n 1]] *[2-0 *[n 2]]]]]
xreadgroup group g bob streams x > => *[*[x *[*[3-0 *[n 3]]]]]
xreadgroup group g cy streams x > => *-1
xreadgroup group h ann streams x > => -NOGROUP No such key 'x' or consumer group 'h' in XREADGROUP with GROUP option
xreadgroup group g ann streams x $ => -ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.
xpending x g => *[:3 1-0 3-0 *[*[ann 2] *[bob 1]]]
xdel x 1 => :1
xreadgroup group g ann streams x 0 => *[*[x *[*[1-0 *-1] *[2-0 *[n 2]]]]]
xack x g 1 1 9 => :1
xreadgroup group g ann streams x 2 => *[*[x *[]]]
xgroup setid x g 0 => +OK
xreadgroup group g bob count 1 streams x > => *[*[x *[*[2-0 *[n 2]]]]]
xreadgroup group g ann noack streams x > => *[*[x *[*[3-0 *[n 3]]]]]
xpending x g => *[:2 2-0 3-0 *[*[bob 2]]]
xinfo groups x => *[*[name g consumers :2 pending :2 last-delivered-id 3-0 entries-read :3 lag :0]]
xgroup createconsumer x g cy => :1
xgroup createconsumer x g cy => :0
xgroup delconsumer x g bob => :2
xpending x g => *[:0 $-1 $-1 *-1]
xgroup destroy x g => :1
xgroup destroy x g => :0
xpending x g => -NOGROUP No such key 'x' or consumer group 'g'
xgroup setid x g 0 => -NOGROUP No such consumer group 'g' for key name 'x'
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: claims") {
  check_dialogue(R"(
xgroup create x g 0 mkstream => +OK
xadd x 1 n 1 => 1-0
xadd x 2 n 2 => 2-0
xadd x 3 n 3 => 3-0
xadd x 4 n 4 => 4-0
xreadgroup group g ann count 3 streams x > => *[*[x *[*[1-0 *[n 1]] *[2-0 *[n 2]] *[3-0 *[n 3]]]]]
xclaim x g bob 3600000 1 => *[]
xclaim x g bob 0 1 4 => *[*[1-0 *[n 1]]]
xclaim x g bob 0 4 force justid lastid 4 => *[4-0]
xclaim x g bob 0 1 idle soon => -ERR Invalid IDLE option argument for XCLAIM
xclaim x g bob 0 1 wrong => -ERR Unrecognized XCLAIM option 'wrong'
xdel x 2 => :1
xautoclaim x g cy 0 - count 2 => *[3-0 *[*[1-0 *[n 1]]] *[2-0]]
xautoclaim x g cy 0 (3 justid => *[0-0 *[4-0] *[]]
xautoclaim x g cy 0 0 count 0 => -ERR COUNT must be > 0
xpending x g => *[:3 1-0 4-0 *[*[ann 1] *[cy 2]]]
xinfo groups x => *[*[name g consumers :3 pending :3 last-delivered-id 4-0 entries-read :3 lag :1]]
)");
}

TEST_CASE_FIXTURE(
  shown_reply_fixture, "streams: the lag is known unless there are gaps") {
  check_dialogue(R"(
xadd x 1 n 1 => 1-0
xadd x 2 n 2 => 2-0
xadd x 3 n 3 => 3-0
xadd x 4 n 4 => 4-0
xgroup create x first 0 => +OK
xgroup create x last $ => +OK
xgroup create x middle 2 => +OK
xgroup create x told 2 entriesread 2 => +OK
xinfo groups x => *[*[name first consumers :0 pending :0 last-delivered-id 0-0 entries-read $-1 lag :4] *[name last consumers :0 pending :0 last-delivered-id 4-0 entries-read $-1 lag :0] *[name middle consumers :0 pending :0 last-delivered-id 2-0 entries-read $-1 lag $-1] *[name told consumers :0 pending :0 last-delivered-id 2-0 entries-read :2 lag :2]]
xdel x 3 => :1
xreadgroup group told ann streams x > => *[*[x *[*[4-0 *[n 4]]]]]
xinfo groups x => *[*[name first consumers :0 pending :0 last-delivered-id 0-0 entries-read $-1 lag $-1] *[name last consumers :0 pending :0 last-delivered-id 4-0 entries-read $-1 lag :0] *[name middle consumers :0 pending :0 last-delivered-id 2-0 entries-read $-1 lag $-1] *[name told consumers :1 pending :1 last-delivered-id 4-0 entries-read :3 lag :1]]
xtrim x maxlen 1 => :2
xinfo groups x => *[*[name first consumers :0 pending :0 last-delivered-id 0-0 entries-read $-1 lag :1] *[name last consumers :0 pending :0 last-delivered-id 4-0 entries-read $-1 lag :0] *[name middle consumers :0 pending :0 last-delivered-id 2-0 entries-read $-1 lag :1] *[name told consumers :1 pending :1 last-delivered-id 4-0 entries-read :3 lag :1]]
)");
}

TEST_CASE_FIXTURE(
  shown_reply_fixture, "streams: RESTORE keeps a count that has wrapped") {
  check_dialogue(R"(
xadd {k}x 1 n 1 => 1-0
xgroup create {k}x g 0 entriesread 9223372036854775807 => +OK
xreadgroup group g ann noack streams {k}x > => *[*[{k}x *[*[1-0 *[n 1]]]]]
)");
  REQUIRE(reply_to_words({"RESTORE", "{k}y", "0", ask("dump {k}x")}) == "+OK\r\n");
  check_dialogue(R"(
xinfo groups {k}y => *[*[name g consumers :1 pending :0 last-delivered-id 1-0 entries-read :-9223372036854775808 lag :-9223372036854775807]]
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: RESP3 has maps") {
  speak_resp3();
  check_dialogue(R"(
xadd x 1 n 1 => 1-0
xgroup create x g 0 => +OK
xread streams x 0 => %[x *[*[1-0 *[n 1]]]]
xread streams x 1 => _
xinfo stream x full => %[length :1 radix-tree-keys :1 radix-tree-nodes :2 last-generated-id 1-0 max-deleted-entry-id 0-0 entries-added :1 recorded-first-entry-id 1-0 entries *[*[1-0 *[n 1]]] groups *[%[name g last-delivered-id 0-0 entries-read _ lag :1 pel-count :0 pending *[] consumers *[]]]]
xpending x g => *[:0 _ _ _]
xreadgroup group g ann streams x > => %[x *[*[1-0 *[n 1]]]]
xdel x 1 => :1
xreadgroup group g ann streams x 0 => %[x *[*[1-0 _]]]
xinfo stream x => %[length :0 radix-tree-keys :0 radix-tree-nodes :1 last-generated-id 1-0 max-deleted-entry-id 1-0 entries-added :1 recorded-first-entry-id 0-0 groups :1 first-entry _ last-entry _]
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "streams: another type is refused") {
  check_dialogue(R"(
set t text => +OK
xadd t * a b => -WRONGTYPE Operation against a key holding the wrong kind of value
xlen t => -WRONGTYPE Operation against a key holding the wrong kind of value
xrange t - + => -WRONGTYPE Operation against a key holding the wrong kind of value
xread streams t 0 => -WRONGTYPE Operation against a key holding the wrong kind of value
xreadgroup group g c streams t > => -WRONGTYPE Operation against a key holding the wrong kind of value
xgroup create t g 0 mkstream => -WRONGTYPE Operation against a key holding the wrong kind of value
xack t g 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
xpending t g => -WRONGTYPE Operation against a key holding the wrong kind of value
xclaim t g c 0 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
xautoclaim t g c 0 0 => -WRONGTYPE Operation against a key holding the wrong kind of value
xinfo groups t => -WRONGTYPE Operation against a key holding the wrong kind of value
xtrim t maxlen 0 => -WRONGTYPE Operation against a key holding the wrong kind of value
xsetid t 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
xdel t 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
)");
}

} // namespace troupe::router
