/* Changes of a shard's members, and copies of a store: membership.cpp and resync.cpp in
 * storage/replica/.
 *
 * Elections and shipping are coarser than in shard_replication.pml: an election is one step,
 * and a slave syncs and acknowledges a record when it appends it. Records and
 * acknowledgements may still arrive arbitrarily late.
 *
 * With -DCOPIES, the voters are fixed, and one replica may replace its log by a copy.
 * -DBREAK_x removes one rule. docs/internals/models.md says how to run it.
 */

#ifdef COPIES
#define REPLICAS 3
#else
#define REPLICAS 4
#endif
#ifndef EPOCHS
#define EPOCHS 2 /* At most 3. The elections of one more epoch are checked, too. */
#endif
#ifndef RECORDS
#define RECORDS 3 /* At most 4. */
#endif

/* A record has an epoch, and the set of voters from this record on. LSN 0 has the founders.
 * A set has bit i for replica i. All other replicas are learners.
 * A CONFIG that changes only learners is a plain record. */
#define RECORD(e, voters) ((e) << 4 | (voters))
#define EPOCH_OF(record) ((record) >> 4)
#define VOTERS_OF(record) ((record) & 15)

typedef replica {
  byte epoch;
  bool voted;
  bool is_master;
  byte end;
  byte log[RECORDS + 1]; /* 0 behind the end. */
}

/* What the master of an epoch has sent, and what was sent to it. */
typedef past {
  byte master;
  byte log[RECORDS + 1];
  byte commit;           /* These two are 0 when the master has stepped down. */
  byte acked[REPLICAS];  /* 0 unless it is above `commit`. */
}

replica r[REPLICAS];
past said[EPOCHS + 1];
byte latest;                /* The last epoch that has had a master. */
byte promised[RECORDS + 1]; /* The committed records. */
byte promised_in[RECORDS + 1];
byte n, x;                  /* 0 between steps. */

/* The replica that takes copies, and its volatile state. The others need none. */
byte copier = REPLICAS;
byte commit, verified;
bool subscribed, copying;
byte shared;     /* How much of its log was the master's when it subscribed. */
bool has_stream; /* That was all of its log. */
byte common;     /* copying_state::common */
byte next;       /* copying_state::next: where the copy ends. */

#define ME r[_pid]
#define HERE said[ME.epoch]
#define LAST(i) r[i].log[r[i].end]
#define VOTERS VOTERS_OF(LAST(_pid))
#define HAS(set, i) (((set) >> (i)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define MAJORITY (COUNT(VOTERS) / 2 + 1)
#define GREATER(a, b) ((a) > (b) -> (a) : (b))
#define IS_COPIER (_pid == copier)

/* -- what several actions do ----------------------------------------------------------- */

inline step_down(i) {
  if
  :: r[i].is_master ->
    r[i].is_master = false; said[r[i].epoch].commit = 0;
    for (n : 0 .. REPLICAS - 1) { said[r[i].epoch].acked[n] = 0 }
  :: else
  fi
}

inline close_stream() { subscribed = false; shared = 0; has_stream = false }
inline end_copying() { copying = false; common = 0; next = 0 }

inline adopt(i, e) {
  if
  :: e > r[i].epoch ->
    step_down(i); r[i].epoch = e; r[i].voted = false;
    if :: i == copier -> verified = 0; close_stream() :: else fi
  :: else
  fi
}

inline append(voters) {
  ME.end++; LAST(_pid) = RECORD(ME.epoch, voters); HERE.log[ME.end] = LAST(_pid)
}

inline cut_behind(last) {
  for (n : last + 1 .. RECORDS) { ME.log[n] = 0 }
  ME.end = last
}

/* Sets x to the last LSN that this log has in common with that of its epoch's master. */
inline compare() {
  do :: x < ME.end && ME.log[x + 1] == HERE.log[x + 1] -> x++ :: else -> break od
}

/* -- elections -------------------------------------------------------------------------- */

/* A replica votes whatever its own CONFIG says. Only that of the candidate counts. */
#define GRANTS(j, e) ((r[j].epoch < e || (r[j].epoch == e && !r[j].voted)) \
  && (EPOCH_OF(LAST(_pid)) > EPOCH_OF(LAST(j)) \
      || (EPOCH_OF(LAST(_pid)) == EPOCH_OF(LAST(j)) && ME.end >= r[j].end)))
#define VOTE(j, e) (HAS(VOTERS, j) && GRANTS(j, e) -> 1 << j : 0)
#define VOTES(e) (VOTE(0, e) | VOTE(1, e) | VOTE(2, e) | VOTE(3, e))
#define MAY_STAND (HAS(VOTERS, _pid) && !(IS_COPIER && next > 0))

/* Checks every election that this replica could win now, and changes nothing. */
inline check_elections() {
  for (n : ME.epoch + 1 .. latest + 1) {
    x = VOTES(n);
    if
    :: COUNT(x) >= MAJORITY ->
      printf("%d can win epoch %d with the votes of set %d\n", _pid, n, x);
      assert(n > latest); /* I1 */
      for (x : 1 .. RECORDS) { assert(promised[x] == 0 || promised[x] == ME.log[x]) } /* I2 */
    :: else
    fi
  }
}

/* No epoch is skipped, and the first replicas elect 0 first: other runs differ only in names. */
#define MAY_WIN(set) (latest < EPOCHS && HAS(set, _pid) && COUNT(set) == MAJORITY \
  && (latest > 0 || (_pid == 0 && set == (1 << MAJORITY) - 1)) \
  && MAY_STAND && ME.end < RECORDS && (VOTES(latest + 1) & set) == set)

inline win(set) {
  latest++;
  printf("%d is master of epoch %d with the votes of set %d\n", _pid, latest, set);
  for (x : 0 .. REPLICAS - 1) {
    if :: HAS(set, x) -> adopt(x, latest); r[x].voted = true :: else fi
  }
  for (x : 1 .. RECORDS) { HERE.log[x] = ME.log[x] }
  ME.is_master = true; HERE.master = _pid;
  x = VOTERS; append(x) /* EPOCH_START */
}

/* -- the master ------------------------------------------------------------------------- */

#define MAY_WRITE (ME.is_master && ME.end < RECORDS)

#ifdef BREAK_CONFIG_BEFORE_OWN_EPOCH
#define HAS_STARTED true
#else
#define HAS_STARTED (EPOCH_OF(ME.log[HERE.commit]) == ME.epoch)
#endif
#ifdef BREAK_SECOND_CONFIG_UNCOMMITTED
#define IS_SETTLED true
#else
#define IS_SETTLED (VOTERS_OF(ME.log[HERE.commit]) == VOTERS)
#endif

/* Each replica of the set becomes a voter, or ceases to be one. A master never removes itself. */
#define MAY_CHANGE(set) (MAY_WRITE && !HAS(set, _pid) && HAS_STARTED && IS_SETTLED)

#define HOLDS(j, l) (HAS(VOTERS, j) && (j == _pid || HERE.acked[j] >= l))
#define IS_PENDING(l) (ME.is_master && HERE.commit < l && l <= ME.end \
  && EPOCH_OF(ME.log[l]) == ME.epoch)
#define MAY_COMMIT(l) (IS_PENDING(l) \
  && HOLDS(0, l) + HOLDS(1, l) + HOLDS(2, l) + HOLDS(3, l) >= MAJORITY)

inline commit_to(l) {
  printf("%d commits up to %d\n", _pid, l);
  HERE.commit = l;
  if :: IS_COPIER -> commit = GREATER(commit, l) :: else fi;
  for (x : 0 .. REPLICAS - 1) { if :: HERE.acked[x] <= l -> HERE.acked[x] = 0 :: else fi }
  for (x : ME.epoch + 1 .. latest) { assert(said[x].log[l] == ME.log[l]) /* I2 */ }
  for (x : 1 .. l) {
    assert(promised[x] == 0 || promised[x] == ME.log[x]); /* I5 */
    if
    :: promised[x] == 0 || promised_in[x] > ME.epoch ->
      promised[x] = ME.log[x]; promised_in[x] = ME.epoch
    :: else
    fi
  }
}

inline crash() {
  step_down(_pid);
  if :: IS_COPIER -> commit = 0; verified = 0; close_stream(); end_copying() :: else fi
}

/* A master ships records before it syncs them, so a crash may cut its own CONFIG off. */
inline lose(l) { printf("%d crashes and loses %d\n", _pid, l); crash(); cut_behind(l - 1) }

/* -- slaves ----------------------------------------------------------------------------- */

#define MAY_FOLLOW(e) (e <= latest && e >= ME.epoch && said[e].master != _pid \
  && !(IS_COPIER && copying))

/* Other acknowledgements commit nothing. */
#define IS_AWAITED (r[HERE.master].is_master && r[HERE.master].epoch == ME.epoch \
  && EPOCH_OF(LAST(_pid)) == ME.epoch && ME.end > HERE.commit)

/* Diverged, or the next record. */
inline follow(e) {
  adopt(_pid, e); compare();
  if
  :: x < ME.end ->
    printf("%d cuts its log behind %d in epoch %d\n", _pid, x, e);
    assert(!IS_COPIER || x >= commit); /* I3 */
    cut_behind(x)
  :: x == ME.end && x < RECORDS && HERE.log[x + 1] != 0 ->
    printf("%d is shipped %d in epoch %d\n", _pid, x + 1, e);
    ME.end++; LAST(_pid) = HERE.log[ME.end];
    if :: IS_COPIER -> verified = ME.end :: else fi;
    if :: IS_AWAITED -> HERE.acked[_pid] = ME.end :: else fi
  :: else
  fi
}

/* -- copies ----------------------------------------------------------------------------- */

inline subscribe(e) {
  printf("%d subscribes in epoch %d\n", _pid, e);
  adopt(_pid, e); compare();
  subscribed = true; shared = x; has_stream = (x == ME.end)
}

/* The master has released the record behind `shared`, so that record is committed. */
#define MAY_BE_REFERRED (IS_COPIER && subscribed && shared < RECORDS \
  && promised[shared + 1] != 0 && promised_in[shared + 1] <= ME.epoch)

#ifdef BREAK_OLD_COPY_INSTALLED
#define KEPT commit
#else
#define KEPT GREATER(commit, verified)
#endif

/* NeedsCheckpoint names no common record if it ends a stream. */
inline begin_copying() {
  printf("%d needs a copy\n", _pid);
  copying = true;
#ifdef BREAK_ACKS_FORGOTTEN_WHILE_COPYING
  common = (has_stream -> 0 : shared);
#else
  common = GREATER((has_stream -> 0 : shared), KEPT);
#endif
  close_stream()
}

/* The copy may end at any committed record, however old. */
#define MAY_ARRIVE(l) (IS_COPIER && copying && next == 0 && l <= RECORDS && promised[l] != 0)

/* The source is at least in the epoch in which its last applied record was committed. */
inline arrive(l) {
  printf("%d has a copy up to %d\n", _pid, l);
#ifndef BREAK_SOURCE_EPOCH_IGNORED
  adopt(_pid, promised_in[l]);
#endif
  if
  :: ME.is_master || l <= GREATER(KEPT, common) -> end_copying()
  :: else -> next = l; common = 0
  fi
}

inline install() {
  printf("%d installs the copy\n", _pid);
  cut_behind(next);
  for (x : 1 .. next) { ME.log[x] = promised[x] }
  commit = next; end_copying()
}

/* -- all of them ------------------------------------------------------------------------ */

#define STEP(guard, action) :: d_step { guard -> action; n = 0; x = 0 }

#define WIN(set) STEP(MAY_WIN(set), win(set))
#define CHANGE(set) STEP(MAY_CHANGE(set), x = VOTERS ^ set; append(x); \
  printf("%d appends %d: the voters are set %d\n", _pid, ME.end, x))
#define LSN(l) STEP(MAY_COMMIT(l), commit_to(l)) STEP(IS_PENDING(l), lose(l))
#define FOLLOW(e) STEP(MAY_FOLLOW(e), follow(e))
#define SUBSCRIBE(e) STEP(IS_COPIER && MAY_FOLLOW(e), subscribe(e))
#define ARRIVE(l) STEP(MAY_ARRIVE(l), arrive(l))

active [REPLICAS] proctype member() {
  do
  STEP(MAY_STAND, check_elections())
  WIN(3) WIN(5) WIN(6) LSN(1) LSN(2) LSN(3) LSN(4) FOLLOW(1) FOLLOW(2) FOLLOW(3)
  STEP(MAY_WRITE, x = VOTERS; append(x); printf("%d appends %d\n", _pid, ME.end))
#ifdef COPIES
  SUBSCRIBE(1) SUBSCRIBE(2) SUBSCRIBE(3) ARRIVE(1) ARRIVE(2) ARRIVE(3) ARRIVE(4)
  STEP(MAY_BE_REFERRED, begin_copying())
  STEP(IS_COPIER && next > 0, install())
  STEP(IS_COPIER && copying && next == 0, printf("%d gets no copy\n", _pid); end_copying())
  STEP(IS_COPIER && ME.is_master, printf("%d steps down\n", _pid); step_down(_pid))
  STEP(IS_COPIER, printf("%d crashes\n", _pid); crash())
#else
  WIN(1) WIN(2) WIN(4) WIN(7) WIN(8) WIN(9) WIN(10) WIN(11) WIN(12) WIN(13) WIN(14)
  CHANGE(1) CHANGE(2) CHANGE(4) CHANGE(8)
#ifdef BREAK_TWO_VOTERS_AT_ONCE
  CHANGE(6)
#endif
#endif
  od
}

init {
  atomic {
#ifdef COPIES
    x = REPLICAS; select (copier : 0 .. 2);
#else
    select (x : 1 .. 4);
#endif
    printf("0: the voters are set %d\n", (1 << x) - 1);
    for (n : 0 .. REPLICAS - 1) { r[n].log[0] = (1 << x) - 1 }
    n = 0; x = 0
  }
}
