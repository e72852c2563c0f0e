/* How one slot moves between two shards: storage/slots/ and storage/replica/slot_moves.cpp.
 *
 * A shard is one committed log here, which shard_replication.pml justifies. Two movers work
 * at once, and each may give up or lose an answer at any time. A request that was sent may
 * arrive at any later time, and repeatedly. The data is a counter of acknowledged writes.
 *
 * -DBREAK_x removes one rule. docs/internals/models.md says how to run it.
 */

#define MOVES 3  /* There, back, and one that is aborted. */
#define WRITES 2

mtype = { none, receive, freeze, own, thaw, drop };
mtype = { copying, committed, aborted };

/* The catalog. */
byte version, move;
mtype stage = none;
bit owner, source;

/* The shards. */
bool owns[2];
byte value[2], last_move[2];
mtype last_step[2];

/* Requests that were sent: bit m is set for move m. */
byte sent_receive, sent_freeze, sent_own, sent_thaw, sent_drop[2];
bit source_of[MOVES + 1];
byte page[MOVES + 1]; /* What the last page of a move contains. */

byte written;

#define IS_OPEN(s) (last_step[s] == receive || last_step[s] == freeze)
#define SERVES(s) (owns[s] && !IS_OPEN(s))
#define HAS(s, m, step) (last_move[s] == m && last_step[s] == step)
#define IS_SENT(set, m) ((set >> m) & 1)

#ifdef BREAK_LATE_STEP
#define IS_NEW(s, m) (!IS_OPEN(s) && m != last_move[s])
#else
#define IS_NEW(s, m) (!IS_OPEN(s) && m > last_move[s])
#endif

#ifdef BREAK_DECISION_OVERWRITTEN
#define IS_UNCHANGED true
#else
#define IS_UNCHANGED (seen == version)
#endif

inline logged(s, m, step) {
  last_move[s] = m;
  last_step[s] = step;
  printf("%d logs %e of move %d\n", s, step, m);
  assert(!(SERVES(0) && SERVES(1))); /* I12 */
  assert(!SERVES(s) || value[s] == written); /* I10 */
}

/* slot_book::judge, for the requests of move m. */
proctype requests(byte m) {
#define A source_of[m]
#define B (1 - source_of[m])
end:
  do
  :: d_step { IS_SENT(sent_freeze, m) && IS_NEW(A, m) && owns[A] -> logged(A, m, freeze) }
  :: d_step { IS_SENT(sent_receive, m) && IS_NEW(B, m) && !owns[B]
              -> value[B] = page[m]; logged(B, m, receive) }
  :: d_step { IS_SENT(sent_own, m) && HAS(B, m, receive) -> owns[B] = true; logged(B, m, own) }
  :: d_step { IS_SENT(sent_thaw, m) && (HAS(A, m, freeze) || (IS_NEW(A, m) && owns[A]))
              -> logged(A, m, thaw) }
  :: d_step { IS_SENT(sent_drop[A], m) && HAS(A, m, freeze)
              -> owns[A] = false; value[A] = 0; logged(A, m, drop) }
  :: d_step { IS_SENT(sent_drop[B], m) && (HAS(B, m, receive) || (IS_NEW(B, m) && !owns[B]))
              -> value[B] = 0; logged(B, m, drop) }
  od
}

proctype clients() {
end:
  do
  :: d_step { written < WRITES && (SERVES(0) || SERVES(1))
              -> written++; value[SERVES(1)]++; printf("%d writes\n", SERVES(1)) }
  od
}

inline decide(how) {
  stage = how;
  move = m;
  source = A;
  version++;
  printf("%d: move %d is %e\n", owner, m, how);
}

proctype mover() {
  byte m, seen;
  bit keeper;
read:
  atomic {
    m = move; seen = version;
    if
    :: stage == none && move < MOVES
       -> m++; source_of[m] = owner; decide(copying); seen = version; goto copy
    :: stage == copying -> decide(aborted); seen = version; goto release
    :: stage == committed || stage == aborted -> goto release
    fi
  }
copy:
  /* All pages are one here: the target has what the source had when it was last read. */
#ifndef BREAK_NO_FREEZE
  sent_freeze = sent_freeze | (1 << m);
#endif
#if !defined(BREAK_NO_FREEZE) && !defined(BREAK_COPY_BEFORE_FREEZE)
  if :: HAS(A, m, freeze) :: goto read fi;
#endif
  atomic { page[m] = value[A]; sent_receive = sent_receive | (1 << m) }
#ifdef BREAK_COPY_BEFORE_FREEZE
  if :: HAS(A, m, freeze) :: goto read fi;
#endif
  if :: HAS(B, m, receive) :: goto read fi;
  if
  :: atomic { IS_UNCHANGED -> owner = B; decide(committed); seen = version; goto release }
  :: goto read
  fi;
release:
  if :: atomic { seen == version -> keeper = owner } :: goto read fi;
  if
  :: keeper == B -> sent_own = sent_own | (1 << m); if :: HAS(B, m, own) :: goto read fi
  :: keeper == A -> sent_thaw = sent_thaw | (1 << m); if :: HAS(A, m, thaw) :: goto read fi
  fi;
  sent_drop[1 - keeper] = sent_drop[1 - keeper] | (1 << m);
  if :: HAS(1 - keeper, m, drop) :: goto read fi;
  atomic {
    if
    :: seen == version -> stage = none; version++; assert(SERVES(owner)); /* I12 */
    :: else
    fi;
    goto read
  }
}

init {
  byte m;
  atomic {
    owns[0] = true;
    last_step[0] = none;
    last_step[1] = none;
    for (m : 1 .. MOVES) { run requests(m) }
    run clients();
    run mover();
    run mover()
  }
}
