/*
 * The gate (agent/core/guard/gate.ts, docs/develop/witness-and-fencing.md#the-gate): lease, echo,
 * promise, sole, goodbye, fencing, maintenance and restarts together. Each exchange may fail at any
 * time, which stands for every cut, and so may each write to the standby's disk. The owner may stop
 * renewing at any time, and then only the kernel removes its address. witness-lease.pml and
 * witness-promise.pml have the messages that are late or cross.
 *
 * Each `#ifdef` is a broken variant, which leaves out one condition.
 */
#define ECHO 1
#define HOLD 2
#define KERNEL 2
#define TIMEOUT 5
#define FOREVER 99
#ifdef FORGETS_KERNEL
#define WAIT ECHO
#else
#define WAIT (ECHO + KERNEL)
#endif

/* The owner: time for which its address may still be there, and what is left of its timed rights. */
byte stays, echoLeft, leaseLeft;
/* Its rights without an end. */
bool hasSole, hasPromise, hasGoodbye, hasFenced, hasMark;
bool inMaintenance, hasLeft;
/* The standby's disk. */
bool promised, saidGoodbye, fencingStored, marked;
/* The standby: time since it has heard the owner, and since the owner's record has changed. */
bool isUp = true, hasTaken;
byte quiet, unchanged;
/* The store, and whether the owner has failed to reach it since its last write. */
bool isSole, canExpire, wasIsolated;

#define UNLIMITED (hasSole || hasPromise || hasGoodbye || hasFenced)
#ifdef NO_GATE
#define OPEN (stays > 0 || leaseLeft > 0)
#else
#define OPEN (echoLeft > 0 || leaseLeft > 0 || UNLIMITED)
#endif
#define TOGETHER (isUp && !hasTaken && !hasLeft)
#define DOWN(x) x = (x > 0 && x != FOREVER -> x - 1 : x)
#define UP(x, most) x = (x < most -> x + 1 : x)
/* The price of witness-promise-timeout: an owner that runs alone, and is cut off from the store. */
#define SAFE assert(!hasTaken || stays == 0 || (hasSole && canExpire && wasIsolated))

active proctype pair() {
  do
  :: d_step { !hasLeft && OPEN && stays != FOREVER -> stays = KERNEL; SAFE }

  /* An echo counts only without a claim. */
  :: d_step {
#ifdef ECHO_DESPITE_CLAIM
    isUp && !hasLeft ->
#else
    TOGETHER ->
#endif
    echoLeft = ECHO; quiet = 0
  }

  /* Writes to the store fail once the standby has won. */
  :: d_step {
    !hasLeft && !hasTaken && stays != FOREVER ->
    hasSole = false; isSole = false; leaseLeft = HOLD; unchanged = 0
  }
  :: d_step {
    !hasLeft && !hasTaken ->
    hasSole = true; isSole = true; canExpire = !inMaintenance; unchanged = 0; wasIsolated = false
  }
  :: d_step { isSole && !wasIsolated -> wasIsolated = true }

  /* A note binds once it is on the disk. */
  :: d_step { TOGETHER -> promised = true; hasPromise = true }
  :: d_step { TOGETHER -> hasPromise = false; promised = false; quiet = 0 }
  :: d_step { TOGETHER -> isUp = false; saidGoodbye = true; hasGoodbye = true }
  :: d_step { TOGETHER && inMaintenance -> marked = true; hasMark = true }
  :: d_step { TOGETHER -> fencingStored = true }
#ifdef PROMISE_UNSTORED
  :: d_step { TOGETHER -> hasPromise = true }
#endif
#ifdef GOODBYE_UNSTORED
  :: d_step { TOGETHER -> isUp = false; hasGoodbye = true }
#endif
#ifdef MARK_UNSTORED
  :: d_step { TOGETHER && inMaintenance -> hasMark = true }
#endif
#ifdef CLEANUP_OVERRULES
  :: d_step { isUp && marked -> marked = false }
#endif
  :: d_step {
    TOGETHER ->
    isUp = false;
#ifdef FENCING_UNSTORED
    hasFenced = true
#else
    hasFenced = fencingStored
#endif
  }

  /* The nodes meet. */
  :: d_step {
    TOGETHER ->
    saidGoodbye = false; hasFenced = false; quiet = 0;
#ifndef GOODBYE_OUTLASTS_MEETING
    hasGoodbye = false
#endif
  }

  /* Maintenance may begin without the standby. A stop then leaves the address for good. */
  :: d_step { !inMaintenance -> inMaintenance = true }
  :: d_step {
#ifdef MAINTENANCE_ALONE
    inMaintenance && !hasLeft && stays > 0 ->
#else
    inMaintenance && !hasLeft && stays > 0 && (hasMark || (hasSole && !canExpire)) ->
#endif
    stays = FOREVER; hasLeft = true; SAFE
  }

  /* A restart of the owner's guard loses the echo, and gains nothing. */
  :: d_step {
    !hasLeft ->
    echoLeft = 0;
#ifdef RESTART_GAINS_TIME
    leaseLeft = (stays > 0 -> HOLD : leaseLeft);
#endif
#ifdef RESTART_EXTENDS_LIFETIME
    stays = (OPEN -> TIMEOUT : stays);
#endif
    SAFE
  }
  /* The standby crashes or boots. A new agent knows only its disk, and waits from its start. */
  :: d_step { true -> isUp = !isUp; quiet = 0; unchanged = 0 }

  :: d_step {
    isUp && !hasTaken && quiet >= WAIT && unchanged >= HOLD + KERNEL &&
#ifndef IGNORES_SOLE
    (!isSole || (canExpire && unchanged >= TIMEOUT)) &&
#endif
    !promised && !saidGoodbye && !fencingStored && !marked ->
    hasTaken = true; SAFE
  }

  /* Time passes. An owner that runs alone and reaches the store writes again before its timeout. */
  :: d_step {
#ifdef SOLE_SHOWS_NO_LIFE
    true ->
#else
    !isSole || wasIsolated || unchanged < HOLD ->
#endif
    DOWN(stays); DOWN(echoLeft); DOWN(leaseLeft); UP(quiet, WAIT); UP(unchanged, TIMEOUT)
  }
  od
}
