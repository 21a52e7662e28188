/*
 * How an owner goes on after a gap (agent/core/witness,
 * docs/develop/witness-and-fencing.md#an-owner-resumes-after-a-gap): it resumes a lease that has
 * run out, and its next agent inherits `sole` from the guard's record. The hosts are cut off from
 * each other throughout. The store may lose its data, and any step may never come.
 *
 * Each `#ifdef` is a broken variant, which leaves out one condition.
 */
#define HOLD 2
#define KERNEL 2
#define DOWN(x) x = (x > 0 -> x - 1 : 0)

/* The owner's record in the store, and as its agent has last read it. `passed`: by the standby. */
mtype = { lease, none, sole, passed, missing };
mtype stored = lease, known = lease;
/* The owner: time for which its address may still be there, and what is left of its lease. */
byte stays = KERNEL, leaseLeft = HOLD;
/* `sole` as the agent has it, and as the guard's record has it. */
bool hasSole, isRecorded;
/* The standby, and the time since it has seen the owner's record change. */
bool hasTaken, heardRelease;
byte unchanged;

#define SAFE assert(!hasTaken || stays == 0)
#define WRITE(right) stored = right; known = right; unchanged = 0; heardRelease = false

#ifdef RESUMES_BLINDLY
#define UNCHANGED true
#else
#define UNCHANGED (stored == known)
#endif
#ifdef RESUMES_AFTER_NONE
#define IS_CLAIMED (known == lease || known == none)
#else
#define IS_CLAIMED (known == lease)
#endif

active proctype pair() {
  do
  :: d_step { leaseLeft > 0 || hasSole -> stays = KERNEL; SAFE }
  :: d_step { known != stored -> known = stored }

  /* A renewal and a resumption are the same write: neither asks whether the lease still runs. */
  :: d_step { !hasSole && IS_CLAIMED && UNCHANGED -> WRITE(lease); leaseLeft = HOLD }
  /* An owner that has let go writes `none` over a record that is missing, or is not its own. */
  :: d_step { !hasSole && leaseLeft == 0 && stays == 0 && stored == known -> WRITE(none) }

  :: d_step { leaseLeft > 0 && known == lease && stored == known -> WRITE(sole); hasSole = true }
  /* The agent gives `sole` up, the guard records that, and only then the store hears of it. */
  :: d_step { isRecorded != hasSole -> isRecorded = hasSole }
  :: d_step { hasSole -> hasSole = false }
  :: d_step {
#ifdef WRITES_BEFORE_RECORD
    !hasSole && known == sole && stored == known ->
#else
    !hasSole && !isRecorded && known == sole && stored == known ->
#endif
    WRITE(lease); leaseLeft = HOLD
  }

  /* The guard tells the standby that it has released everything. Its record still says `sole`. */
  :: d_step { stays == 0 && !heardRelease -> heardRelease = true; hasSole = false; leaseLeft = 0 }

  /* A new agent. */
  :: d_step {
    true ->
    leaseLeft = 0;
#ifdef INHERITS_WITHOUT_ADDRESS
    hasSole = isRecorded
#else
    hasSole = isRecorded && stays > 0
#endif
  }

  :: d_step {
    !hasTaken && stored != missing &&
    (heardRelease || (stored != sole && unchanged >= HOLD + KERNEL)) ->
    stored = passed; hasTaken = true; SAFE
  }
  :: d_step { stored != missing -> stored = missing }
  :: d_step {
    true ->
    DOWN(stays); DOWN(leaseLeft);
    unchanged = (unchanged < HOLD + KERNEL -> unchanged + 1 : unchanged)
  }
  od
}
