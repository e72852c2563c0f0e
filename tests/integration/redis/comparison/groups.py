"""The forms of all commands that are compared, by group."""

from .checks import has_id_of_now, is_part_of_scan, is_popped, is_sample, is_trimmed_roughly
from .forms import Form

# An expiry that counts from now differs a little, so these forms end by replacing it.
SETTLE = "; (TTL|PTTL) $same; PEXPIREAT $same $far XX"
# Notifications about this key depend on the size of pages.
ROUGH_KEY = "{t}rough"
SCAN_OPTIONS = "[MATCH $pattern] [COUNT (5|1000|1000|0|x)]"

STRINGS = [
    Form("SET $string $value [NX|XX] [GET] [KEEPTTL]", 4),
    Form("SET $string $value [NX|XX] [GET] (EXAT $second|PXAT $millisecond); EXISTS $same"),
    Form("SET $string $value [NX|XX] (EX $seconds|PX $milliseconds) [KEEPTTL]" + SETTLE),
    Form("(SETEX $string $seconds|PSETEX $string $milliseconds) $value" + SETTLE),
    Form("(GET|GET|STRLEN|GETDEL|INCR|DECR) $string", 5),
    Form("GETEX $string [PERSIST|EXAT $second|PXAT $millisecond]"),
    Form("GETEX $string (EX $seconds|PX $milliseconds)" + SETTLE),
    Form("(SETNX|GETSET|APPEND) $string $value", 3),
    Form("MGET <$any_key>"),
    Form("(MSET|MSETNX) <$string $value>"),
    Form("(INCRBY|DECRBY) $string $integer", 2),
    Form("INCRBYFLOAT $string $decimal"),
    Form("(GETRANGE|SUBSTR) $string $position $position", 2),
    Form("SETRANGE $string $position $value"),
    Form("MSET {t}x $letters {t}y $letters; LCS {t}x {t}y [LEN|IDX|IDX] [WITHMATCHLEN] "
         "[MINMATCHLEN $count]"),
    Form("LCS {t}x (none{t}|$hash) [LEN] [IDX]", 0.3),
]

BITMAPS = [
    Form("SETBIT $string $bit_offset (0|1|1|1|2)", 3),
    Form("GETBIT $string $bit_offset"),
    Form("BITCOUNT $string [$position $position [BIT|BYTE]]", 2),
    Form("BITPOS $string (0|1) [$position [$position [BIT|BYTE]]]", 2),
    Form("BITOP (AND|OR|XOR) ($target|$string) <$string>"),
    Form("BITOP NOT $target $string", 0.5),
    Form("BITFIELD $string <[OVERFLOW (WRAP|SAT|FAIL)] "
         "(GET $bit_field|(SET|INCRBY) $bit_field $bit_operand)>", 3),
    Form("BITFIELD_RO $string [<GET $bit_field>] [SET u8 0 1|OVERFLOW SAT]"),
]

HYPERLOGLOGS = [
    Form("PFADD $hll [$visitors|$visitors] [$visitors]", 3),
    Form("PFCOUNT $hll <$hll>", exact=True),
    Form("COPY $hll {t}copy; PFCOUNT {t}copy; PFCOUNT {t}copy; DEL {t}copy"),
    Form("PFMERGE $hll [<$hll>]", 0.5),
    Form("(GET|GET|DEL) $hll"),
    Form("(SET|LPUSH) {t}copy $letters; (PFADD|PFCOUNT|PFMERGE) {t}copy [$hll]; DEL {t}copy", 0.3),
]

HASHES = [
    Form("(HSET|HSET|HMSET) $hash $fields", 4),
    Form("HSETNX $hash $element $value"),
    Form("(HDEL|HMGET) $hash $elements", 3),
    Form("(HGET|HEXISTS|HSTRLEN) $hash $element", 3),
    Form("(HLEN|HGETALL|HKEYS|HVALS) $hash", 2),
    Form("HINCRBY $hash $element $integer"),
    Form("HINCRBYFLOAT $hash $element $decimal"),
    Form("HRANDFIELD $hash [$signed_count [WITHVALUES]]", 0.5),
    Form("HRANDFIELD $hash [$signed_count [WITHVALUES]]; HGETALL $same", 0.5, check=is_sample),
    Form(f"HSCAN $hash (0|0|0|x) {SCAN_OPTIONS}; HGETALL $same", 0.5, check=is_part_of_scan),
]

ENDS = "(LEFT|RIGHT)"
LISTS = [
    Form("(LPUSH|RPUSH|LPUSH|RPUSH|LPUSHX|RPUSHX) $list $elements", 7),
    Form("(LPOP|RPOP) $list [$count]", 2),
    Form("LLEN $list"),
    Form("LINDEX $list $index"),
    Form("LRANGE $list $indexes", 2),
    Form("LSET $list $index $element"),
    Form("LINSERT $list (BEFORE|AFTER) $element $element", 2),
    Form("LREM $list $integer $element", 2),
    Form("LTRIM $list $kept_indexes"),
    Form("LPOS $list $element [RANK $integer] [COUNT $count] [MAXLEN $count]", 2),
    Form("RPOPLPUSH $list $list"),
    Form(f"LMOVE $list $list {ENDS} {ENDS}"),
    Form(f"LMPOP $lists {ENDS} [COUNT $count]"),
    Form("(BLPOP|BRPOP) <$list> $timeout", blocks=True),
    Form(f"(BRPOPLPUSH $list $list|BLMOVE $list $list {ENDS} {ENDS}) $timeout", blocks=True),
    Form(f"BLMPOP $timeout $lists {ENDS} [COUNT $count]", 0.5, blocks=True),
]

SETS = [
    Form("(SADD|SADD|SREM|SMISMEMBER) $set $elements", 8),
    Form("SISMEMBER $set $element"),
    Form("(SCARD|SMEMBERS) $set", 2),
    Form("SMOVE $set $set $element"),
    Form("(SINTER|SUNION|SDIFF) <$set>", 2),
    Form("(SINTERSTORE|SUNIONSTORE|SDIFFSTORE) ($target|$set) <$set>", 1.5),
    Form("SINTERCARD $sets [LIMIT $count]"),
    Form("SRANDMEMBER $set [$signed_count]", 0.5),
    Form("SRANDMEMBER $set [$signed_count]; SMEMBERS $same", 0.5, check=is_sample),
    Form("COPY $set {t}copy; SPOP {t}copy [$count]; SDIFF $same {t}copy; DEL {t}copy",
         check=is_popped),
    Form("SPOP $set (0|-1|x|100000|1 2)", 0.2, exact=True),
    Form(f"SSCAN $set (0|0|0|x) {SCAN_OPTIONS}; SMEMBERS $same", 0.5, check=is_part_of_scan),
]

LIMIT = "[LIMIT $integer $signed_count]"
COMBINED = "$zsets_or_sets [WEIGHTS $weights] [AGGREGATE (SUM|MIN|MAX)]"
RANGE = f"($indexes [REV]|($scores BYSCORE|$reversed_scores BYSCORE REV) {LIMIT})"
WHOLE_ZSET = "; ZRANGE $same 0 -1 WITHSCORES"
SORTED_SETS = [
    Form("ZADD $zset <$scored>", 6),
    Form("ZADD $zset [NX|XX] [GT|LT] [CH] (<$scored>|INCR $scored)", 3),
    Form("ZINCRBY $zset $score $element"),
    Form("(ZREM|ZMSCORE) $zset $elements", 2),
    Form("(ZSCORE|ZRANK|ZREVRANK) $zset $element", 3),
    Form("ZCARD $zset"),
    Form("(ZCOUNT|ZCOUNT|ZREMRANGEBYSCORE) $zset $scores", 2),
    Form("ZREMRANGEBYRANK $zset $indexes", 0.5),
    Form(f"ZRANGE $zset {RANGE} [WITHSCORES]", 3),
    Form("ZREVRANGE $zset $indexes [WITHSCORES]"),
    Form(f"(ZRANGEBYSCORE $zset $scores|ZREVRANGEBYSCORE $zset $reversed_scores) [WITHSCORES] "
         f"{LIMIT}", 2),
    Form(f"ZRANGESTORE {{t}}result $zset {RANGE}"),
    # Ranges of names are defined only if all scores are equal.
    Form("ZUNIONSTORE {t}copy 1 $zset WEIGHTS 0; <((ZLEXCOUNT|ZREMRANGEBYLEX) {t}copy $names"
         "|(ZRANGEBYLEX {t}copy $names|ZREVRANGEBYLEX {t}copy $reversed_names"
         "|(ZRANGE|ZRANGESTORE {t}result) {t}copy ($names BYLEX|$reversed_names BYLEX REV)) "
         f"{LIMIT});> DEL {{t}}copy"),
    Form("(ZPOPMIN|ZPOPMAX) $zset [$count]"),
    Form("ZMPOP $zsets (MIN|MAX) [COUNT $count]"),
    Form("(BZPOPMIN|BZPOPMAX) <$zset> $timeout", blocks=True),
    Form("BZMPOP $timeout $zsets (MIN|MAX) [COUNT $count]", 0.5, blocks=True),
    Form(f"((ZUNION|ZINTER) {COMBINED}|ZDIFF $zsets_or_sets) [WITHSCORES]", 2),
    Form(f"(ZUNIONSTORE|ZINTERSTORE) $target {COMBINED}"),
    Form("ZDIFFSTORE $target $zsets_or_sets", 0.5),
    Form("ZINTERCARD $zsets_or_sets [LIMIT $count]", 0.5),
    Form("ZRANDMEMBER $zset [$signed_count [WITHSCORES]]", 0.5),
    Form("ZRANDMEMBER $zset [$signed_count [WITHSCORES]]" + WHOLE_ZSET, 0.5, check=is_sample),
    Form(f"ZSCAN $zset (0|0|0|x) {SCAN_OPTIONS}" + WHOLE_ZSET, 0.5, check=is_part_of_scan),
]

TRIM = "(MAXLEN [=] $kept_length|MINID [=] $id)"
READ_GROUP = "XREADGROUP GROUP $group $consumer [COUNT (1|2|3|40|x)]"
STREAMS = [
    Form("XADD $stream $new_id <$element $value>", 7),
    Form(f"XADD $stream [NOMKSTREAM] [{TRIM}] $new_id $element $value", 2),
    Form("XADD {t}copy * a 1; XADD {t}copy * b 2; XRANGE {t}copy - +; DEL {t}copy", 0.2,
         check=has_id_of_now),
    Form(f"XTRIM $stream {TRIM} [LIMIT 5]"),
    Form(f"COPY $stream {ROUGH_KEY}; XLEN {ROUGH_KEY}; XTRIM {ROUGH_KEY} MAXLEN ~ $count "
         f"[LIMIT (0|2|300|-1)]; XLEN {ROUGH_KEY}; DEL {ROUGH_KEY}", 0.3, check=is_trimmed_roughly),
    Form("XLEN $stream"),
    Form("XDEL $stream <$id>"),
    Form("(XRANGE $stream $low_id $high_id|XREVRANGE $stream $high_id $low_id) [COUNT $count]", 3),
    Form("XSETID $stream ($id|$new_id) [ENTRIESADDED $count] [MAXDELETEDID $id]", 0.5),
    Form("XREAD [COUNT $count] STREAMS $streams"),
    Form("XREAD [COUNT $count] BLOCK (2|2|2|-1|x) STREAMS $streams", 0.5, blocks=True),
    Form("XGROUP CREATE $stream $group (0|0|$last|$id) [MKSTREAM] [ENTRIESREAD $count]", 3),
    Form("XGROUP SETID $stream $group (0|$last|$id) [ENTRIESREAD $count]", 0.5),
    Form("XGROUP DESTROY $stream $group", 0.2),
    Form("XGROUP (CREATECONSUMER|DELCONSUMER) $stream $group $consumer"),
    Form(f"{READ_GROUP} [|||NOACK] STREAMS $group_streams", 5),
    Form(f"{READ_GROUP} BLOCK 2 STREAMS $group_streams", 0.5, blocks=True),
    Form("XACK $stream $group <$id>", 1.5),
    Form("XPENDING $stream $group [[IDLE $idle] $low_id $high_id $count [$consumer]]", 2),
    Form("XCLAIM $stream $group $consumer $idle <$id> [IDLE (0|2000000000)|TIME 1000] "
         "[RETRYCOUNT $count] [FORCE] [JUSTID] [||LASTID $id]", 2),
    Form("XAUTOCLAIM $stream $group $consumer $idle $low_id [COUNT $count] [JUSTID]", 1.5),
    Form("XINFO (STREAM $stream [FULL [COUNT $count]]|GROUPS $stream|CONSUMERS $stream $group)", 3),
    Form("(XINFO|XGROUP) HELP", 0.05),
]

SORTED = "($list|$set|$zset) [LIMIT $integer $signed_count] [ASC|DESC]"
GETS = "[<GET (#|{t}weight*|{t}string*|{t}hash*->1|none)>]"
SORTS = [
    Form(f"(SORT|SORT_RO) {SORTED} [ALPHA]", 2),
    Form(f"SORT {SORTED} [ALPHA] STORE $target"),
    # Without sorting, a set has no order.
    Form("(SORT $list|ZUNIONSTORE {t}copy 1 $zset; SORT {t}copy) BY nosort [DESC] "
         "[LIMIT $integer $signed_count] STORE {t}result; LRANGE {t}result 0 99; DEL {t}copy", 0.5),
    Form(f"(SORT|SORT_RO) {SORTED} [BY ({{t}}weight*|{{t}}hash*->1)] {GETS}", 2, numbered=True),
    Form(f"SORT {SORTED} [BY {{t}}weight*] {GETS} STORE $target", numbered=True),
    Form("MSET <({t}weight1|{t}weight2|{t}weight3|{t}weightm5|{t}weightm6) (1|2|2|-7|0.5)>"),
]

CONDITION = "[NX|XX|GT|LT] [|||XX|GT]"
KEYS = [
    Form("(DEL|UNLINK) $key [$key]"),
    Form("(EXISTS|TOUCH) <$any_key>"),
    Form("(TYPE|TTL|PTTL|EXPIRETIME|PEXPIRETIME|PERSIST|DUMP) $any_key", 5),
    Form(f"(EXPIREAT $key $second|PEXPIREAT $key $millisecond) {CONDITION}", 2),
    Form(f"(EXPIRE $key $seconds|PEXPIRE $key $milliseconds) {CONDITION}" + SETTLE),
    Form("(RENAME|RENAMENX) $key ($key|$target)"),
    Form("COPY $any_key $target [REPLACE]"),
    Form("RESTORE $target (0|0|-1|x) ($hello_dump|$hello_dump|$value) [REPLACE] "
         "[IDLETIME $count] [FREQ $count]", 0.5),
    Form("RESTORE $target $millisecond $hello_dump ABSTTL [REPLACE]", 0.3, exact=True),
    Form("OBJECT (ENCODING|REFCOUNT|IDLETIME|FREQ) $any_key"),
    Form("MEMORY USAGE $any_key [SAMPLES $count]", 0.5),
    Form("(OBJECT|MEMORY) HELP", 0.05),
    Form("MSET <$spread_key $value>", all_keys=True),
    Form("(MGET|MGET|DEL|UNLINK|EXISTS|TOUCH) <$spread_key|$spread_key|$string>", all_keys=True),
]

DATABASES = [
    Form("DBSIZE", all_keys=True),
    Form("KEYS $pattern", all_keys=True),
    Form("RANDOMKEY; KEYS *", check=is_sample, all_keys=True),
    Form(f"SCAN (0|0|0|x) {SCAN_OPTIONS}; KEYS *", check=is_part_of_scan, all_keys=True),
    Form("(MOVE $key|COPY $key $target DB) (3|16|-1|x)", 0.3, exact=True, numbered=True),
    Form("SWAPDB (1|16|x) (1|-1|x)", 0.1, exact=True),
    Form("FLUSHDB [SYNC|ASYNC|x]", 0.02, all_keys=True),
]

CONNECTIONS = [
    Form("PING [$value]"),
    Form("ECHO $value"),
    Form("TIME"),
    Form("PUBSUB HELP", 0.1, plain=True),
    Form("CLIENT (NO-EVICT (ON|OFF|x)|TRACKING OFF)", 0.3, plain=True, exact=True),
    Form("(PUBLISH|SPUBLISH) {t}channel $value", exact=True),
    Form("(UNWATCH|DISCARD|EXEC|WAIT 0 1|SELECT (x|-1|16))", plain=True, exact=True),
    Form("CLIENT (GETNAME|SETNAME (ann|bob|$letters|$score|$hello_dump))", plain=True),
]

SCRIPTS = [
    Form("(EVAL|EVAL_RO) $script 1 $string $value", 4, plain=True, exact=True),
    Form("SCRIPT LOAD $script; SCRIPT EXISTS $digest $unknown_digest; "
         "(EVALSHA|EVALSHA_RO) $digest 1 $string $value", plain=True),
    Form("SCRIPT (FLUSH [SYNC|x]; SCRIPT EXISTS $digest|KILL|HELP)", 0.3, plain=True),
    Form("(EVALSHA|EVALSHA_RO) $unknown_digest (0|-1|x|2)", 0.3, plain=True, exact=True),
]

# The weight of each group, and its forms.
GROUPS = {
    "strings": (10, STRINGS),
    "bitmaps": (5, BITMAPS),
    "hyperloglog": (2, HYPERLOGLOGS),
    "hashes": (9, HASHES),
    "lists": (15, LISTS),
    "sets": (11, SETS),
    "zsets": (18, SORTED_SETS),
    "streams": (18, STREAMS),
    "sort": (3, SORTS),
    "keys": (6, KEYS),
    "databases": (1, DATABASES),
    "connection": (1, CONNECTIONS),
    "scripts": (1, SCRIPTS),
}
