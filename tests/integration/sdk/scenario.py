"""One scenario for the app in sdk_app/. Nodes and the SDKs' clusters for tests must agree on it.

What a worker makes of a single turn is tested by sdk/conformance instead."""

PROTO = """syntax = "proto3";
package books;
import "troupe/options.proto";
service Book {
  option (troupe.options.entity) = "name";
  rpc Do(Ask) returns (Told);
  rpc Note(Ask) returns (Told);
  rpc Read(Ask) returns (Told) { option idempotency_level = NO_SIDE_EFFECTS; }
  rpc Watch(Ask) returns (stream Told);
}
service Log {
  option (troupe.options.entity) = "name";
  rpc On(Ask) returns (Told) {
    option (troupe.options.event) = true;
    option (troupe.options.internal) = true;
  }
  rpc Read(Ask) returns (Told) { option idempotency_level = NO_SIDE_EFFECTS; }
}
service Desk {
  rpc Forward(Ask) returns (Told);
  rpc Keys(Ask) returns (Told);
}
message Ask { string name = 1; repeated string words = 2; }
message Told { repeated string words = 1; }
"""

# Each step has the method, the entity, the words, what must come back, and perhaps an idempotency
# key. A list is a reply, and a text is the pattern of a failure.
STEPS = [
    ("Book.Read", "a", "", ["absent"], "read"),
    ("Log.On", "a", "x", "unauthorized.*books.Log.On is internal"),
    ("Book.Read", "", "", "invalid_argument"),
    ("Book.Note", "a", "x", ["x"], "once"),
    ("Book.Note", "a", "x", ["x"], "once"),
    ("Book.Note", "a", "y", "key_reused", "once"),
    ("Book.Read", "a", "", ["x"], "read"),
    ("Book.Do", "a", "throw", "internal.*as asked", "failed"),
    ("Book.Do", "a", "fail sold_out", "sold_out: as asked", "failed"),
    ("Book.Do", "a", "get z", "key_reused", "failed"),
    ("Book.Do", "cycle", "cycle", "deadline_exceeded|unreachable"),
    ("Desk.Forward", "", "busy", "link_lost"),
    ("Book.Do", "b", "misreply", "internal.*reply of books.Book.Do must be a books.Told"),
    ("Book.Do", "c", "call Read", ["x"]),
    ("Book.Do", "c", "call Note", "invalid_argument.*later"),
    ("Book.Do", "c", ",".join(f"get {chr(200 + x)}" for x in range(31)), ["None"] * 31),
    ("Book.Do", "c", ",".join(f"get {chr(200 + x)}" for x in range(32)), "internal.*32 runs"),
    ("Desk.Forward", "c", "fail sold_out", "sold_out: as asked"),
    ("Desk.Forward", "c", "fail not_found", "not_found: as asked"),
    ("Desk.Forward", "c", "fail größe%41", "größe%41: as asked"),
    ("Book.Do", "rows", "put b 1,put d,put f 3,put h 4,put 😀 5,put ！", []),
    ("Book.Do", "rows", "get bdx", ["1", "", "None"]),
    ("Book.Do", "rows", "put c,put ca,drop f", []),
    ("Book.Do", "rows", "list * 2", ["b", "c", "ca", "d", "h", "！", "😀"]),
    ("Book.Do", "rows", "list c 1,list x 5", ["c", "ca"]),
    ("Book.Do", "erased", "assign x,put a 1,timer t 3", []),
    ("Book.Do", "erased", "erase,put b 1,timer u 1,send heir 1", []),
    ("Book.Do", "erased", "get ab", ["None", "None"]),
    ("Book.Do", "sender", "send mail 1,send mail 2,send mail 3", []),
    ("Book.Do", "saga", "saga sold_out", []),
    ("Desk.Forward", "news", "publish hello", []),
    ("Book.Do", "timers", "timer a1 3,timer b 3,timer d 3600", []),
    ("Book.Do", "timers", "timer a2 3,cancel b", []),
    ("Book.Read", "timers", "", []),
    ("Book.Do", "kept", "assign x,expire 3", []),
    ("Book.Do", "kept", "keep", []),
    ("Book.Do", "expired", "assign x,expire 3", []),
    ("Book.Read", "expired", "", ["x"]),
]
PAUSE_SECONDS = 4
AFTER_THE_PAUSE = [
    ("Book.Read", "mail", "", ["1", "2", "3"]),
    ("Book.Read", "heir", "", ["1"]),
    ("Book.Read", "saga", "", ["Do", "sold_out"]),
    ("Log.Read", "news", "", ["hello", "books.Book", "gray"]),
    ("Book.Read", "timers", "", ["a2"]),
    ("Book.Read", "expired", "", ["absent"]),
    ("Book.Read", "kept", "", ["x"]),
    ("Book.Read", "erased", "", ["absent"]),
    ("Book.Read", "sender", "", ["absent"]),
    ("Desk.Keys", "", "", ["a", "heir", "kept", "mail", "rows", "saga", "timers"]),
]
