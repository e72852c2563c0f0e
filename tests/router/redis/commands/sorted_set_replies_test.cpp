// The replies are those of Redis 7.0.15.
#include "tests/router/redis/commands/shown_reply.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: ZADD obeys its options") {
  check_dialogue(R"(
zadd z xx 1 a => :0
exists z => :0
zadd z 1 a 2 b 3 c => :3
zadd z 5 a 4 d => :1
zadd z ch 6 a 4 d 7 e => :2
zadd z nx 9 a 9 f => :1
zadd z xx ch 1 a 1 g => :1
zadd z gt ch 0 a 5 b 1 g => :2
zadd z lt ch 0 a 6 b => :1
zadd z incr 1.5 a => 1.5
zadd z nx incr 1 a => $-1
zadd z gt incr 0 a => $-1
zadd z incr 0 a => 1.5
zincrby z -2 h => -2
zrange z 0 -1 withscores => *[h -2 g 1 a 1.5 c 3 d 4 b 5 e 7 f 9]
zadd z xx nx 1 a => -ERR XX and NX options at the same time are not compatible
zadd z gt lt 1 a => -ERR GT, LT, and/or NX options at the same time are not compatible
zadd z incr 1 a 2 b => -ERR INCR option supports a single increment-element pair
zadd z nx 1 => -ERR syntax error
zadd z 1 new x other => -ERR value is not a valid float
zcard z => :8
zrem z a a nobody => :1
zmscore z a b => *[$-1 5]
zrank z b => :4
zrevrank z b => :2
zrank z a => $-1
type z => +zset
)");
}

TEST_CASE_FIXTURE(
  shown_reply_fixture, "sorted sets: scores are read and written as in Redis") {
  check_dialogue(R"(
zadd z -0 zero inf top -inf bottom 0x10 hex 4e-324 tiny 1e17 big .1 tenth +3 plus => :8
zrange z 0 -1 withscores => *[bottom -inf zero 0 tiny 4.9406564584124654e-324 tenth 0.10000000000000001 plus 3 hex 16 big 1e+17 top inf]
zscan z 0 => *[0 *[bottom -inf zero 0 tiny 4.9406564584124654e-324 tenth 0.10000000000000001 plus 3 hex 16 big 100000000000000000 top inf]]
zincrby z -0 new => -0
zincrby z -inf top => -ERR resulting score is not a number (NaN)
zadd z nan a => -ERR value is not a valid float
zadd z 1e400 a => -ERR value is not a valid float
zadd z 1e-400 a => -ERR value is not a valid float
zadd z " 1" a => -ERR value is not a valid float
zadd z "" a => -ERR value is not a valid float
zcount z -0 0 => :2
zcount z (-0 (0.1 => :1
zcount z "" 1e400 => :8
zcount z (-inf (inf => :7
zcount z nan 1 => -ERR min or max is not a float
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: ranges by rank and score") {
  check_dialogue(R"(
zadd z 1 a 2 b 2 c 3 d 4 e => :5
zrange z -2 100 => *[d e]
zrange z -100 -5 => *[a]
zrange z 3 1 => *[]
zrange z -9223372036854775808 9223372036854775807 => *[a b c d e]
zrevrange z 0 1 withscores => *[e 4 d 3]
zrange z (1 3 byscore => *[b c d]
zrange z 3 (1 byscore rev limit 1 5 => *[c b]
zrangebyscore z -inf +inf limit 1 2 withscores => *[b 2 c 2]
zrangebyscore z -inf +inf limit -1 2 => *[]
zrevrangebyscore z +inf 2 limit 3 -1 => *[b]
zrange z 0 -1 limit 0 1 => -ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX
zrangebyscore z 0 1 rev => -ERR syntax error
zrangestore y z 2 3 byscore => :3
zrange y 0 -1 withscores => *[b 2 c 2 d 3]
zrangestore y z 7 9 => :0
exists y => :0
zremrangebyscore z (1 2 => :2
zremrangebyrank z -1 -1 => :1
zrange z 0 -1 => *[a d]
zremrangebyrank z 0 -1 => :2
exists z => :0
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: ranges of strings") {
  check_dialogue(R"(
zadd z 0 "" 0 a 0 aa 0 b 0 c => :5
zrangebylex z - (b => *['' a aa]
zrangebylex z (a [b => *[aa b]
zrangebylex z [ [ => *['']
zrevrangebylex z + [aa limit 1 2 => *[b aa]
zrange z + - bylex => *[]
zlexcount z [a + => :4
zlexcount z a b => -ERR min or max not valid string range item
zrange z - + bylex withscores => -ERR syntax error, WITHSCORES not supported in combination with BYLEX
zremrangebylex z (a (c => :2
zrange z 0 -1 => *['' a c]
zadd y 1 a 2 b 3 c => :3
zrangebylex y (a [c => *[b c]
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: pops") {
  check_dialogue(R"(
zadd z 1 a 2 b 3 c 4 d 5 e 6 f 7 g => :7
zpopmin z => *[a 1]
zpopmax z 2 => *[g 7 f 6]
zpopmin z 0 => *[]
zpopmin z -1 => -ERR value is out of range, must be positive
zpopmin none => *[]
bzpopmax none z 0 => *[z e 5]
zmpop 2 none z min count 2 => *[z *[*[b 2] *[c 3]]]
zmpop 1 none max => *-1
zmpop 0 z min => -ERR numkeys should be greater than 0
zmpop 1 z min count 0 => -ERR count should be greater than 0
zmpop 2 z min => -ERR syntax error
bzmpop x 1 z min => -ERR timeout is not a float or out of range
bzmpop 0.5 1 z max count 9 => *[z *[*[d 4]]]
exists z => :0
)");
}

TEST_CASE_FIXTURE(
  shown_reply_fixture,
  "sorted sets: unions, intersections and differences take sets too") {
  check_dialogue(R"(
zadd x 1 a 2 b inf c => :3
zadd y 10 b -inf c 30 d => :3
sadd s b d e => :3
zunion 2 x y withscores => *[c 0 a 1 b 12 d 30]
zunion 3 x y s weights 0 1 5 aggregate max withscores => *[a 0 c 0 e 5 b 10 d 30]
zinter 3 x y s withscores => *[b 13]
zinter 2 x y aggregate min withscores => *[c -inf b 2]
zinter 2 x none => *[]
zdiff 2 x y withscores => *[a 1]
zdiff 2 s x withscores => *[d 1 e 1]
zdiff 2 x x => *[]
zintercard 2 x y => :2
zintercard 2 x y limit 1 => :1
zunionstore x 2 x x => :3
zrange x 0 -1 withscores => *[a 2 b 4 c inf]
set t text ex 100 => +OK
zunion 2 x t wrong => -WRONGTYPE Operation against a key holding the wrong kind of value
zinterstore t 2 y s => :2
ttl t => :-1
zdiffstore t 2 y y => :0
exists t => :0
zunion 0 x => -ERR at least 1 input key is needed for 'zunion' command
zunion 2 x => -ERR syntax error
zunion 1 x weights one => -ERR weight value is not a float
zdiff 1 x weights 1 => -ERR syntax error
zintercard 1 x limit -1 => -ERR LIMIT can't be negative
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: RESP3 has doubles and pairs") {
  speak_resp3();
  check_dialogue(R"(
zadd z 1 a 2.5 b 3 c 4 d 5 e => :5
zscore z b => ,2.5
zmscore z a none => *[,1 _]
zrange z 0 1 withscores => *[*[a ,1] *[b ,2.5]]
zunion 1 z withscores => *[*[a ,1] *[b ,2.5] *[c ,3] *[d ,4] *[e ,5]]
zrandmember z 9 withscores => *[*[e ,5] *[d ,4] *[c ,3] *[b ,2.5] *[a ,1]]
zscan z 0 match [ab] => *[0 *[a 1 b 2.5]]
zpopmin z => *[a ,1]
zpopmin z 1 => *[*[b ,2.5]]
bzpopmin z 1 => *[z c ,3]
zmpop 1 z max => *[z *[*[e ,5]]]
zmpop 1 none max => _
zadd z xx incr 1 none => _
)");
}

TEST_CASE_FIXTURE(shown_reply_fixture, "sorted sets: another type is refused") {
  check_dialogue(R"(
set t text => +OK
zadd t 1 a => -WRONGTYPE Operation against a key holding the wrong kind of value
zrem t a => -WRONGTYPE Operation against a key holding the wrong kind of value
zscore t a => -WRONGTYPE Operation against a key holding the wrong kind of value
zrange t 0 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
zrangestore y t 0 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
zcount t 0 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
zremrangebyrank t 0 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
zpopmin t 0 => -WRONGTYPE Operation against a key holding the wrong kind of value
bzpopmin none t 1 => -WRONGTYPE Operation against a key holding the wrong kind of value
zscan t 0 => -WRONGTYPE Operation against a key holding the wrong kind of value
zrandmember t => -WRONGTYPE Operation against a key holding the wrong kind of value
)");
}

} // namespace troupe::router
