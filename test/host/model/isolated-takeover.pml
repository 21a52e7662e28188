/*
 * A takeover by a host that receives nothing (agent/core/agent/queries/isolation.ts). Host 0 serves,
 * and receives the tokens and notices of host 1 after any delay. Host 1 may later hear the
 * neighbours alone, or host 0 as well. Its agent and guard may restart at any time.
 *
 * While host 1 is deaf, host 0 keeps the address. Whenever the hosts have nothing more to do, the
 * clients go to a host that has the address and hears them, and no second host does both.
 * unheard-takeover.pml has the meeting of the agents.
 *
 * Broken variants: CLAIMS, RESTART_FORGETS, OWNER_STAYS_QUIET, STAYS_ISOLATED.
 */
mtype = { none, isolated, unheard, ordinary };
bool holds[2];
mtype rank = none;
bit clientsGoTo;
/* Host 1 receives the frames of the neighbours, and those of host 0. */
bool hasHeard, hearsOwner;
/* On their way to host 0: a token that makes it give way, and a notice of an isolated host. */
bool evicts, saidIsolated;

#ifdef CLAIMS
#define sendsEviction true
#else
#define sendsEviction (rank != isolated)
#endif

inline act() {
  if
  /* The wait is over. Host 1 adds the address, and its first announcement draws the clients. */
  :: rank == none -> rank = isolated; holds[1] = true; clientsGoTo = 1; saidIsolated = true
  /* A token evicts only while it shows that host 1 does not hear host 0. */
  :: holds[1] && sendsEviction && !evicts && !hearsOwner -> evicts = true
  :: holds[0] && evicts && !hearsOwner -> holds[0] = false
#ifndef OWNER_STAYS_QUIET
  :: holds[0] && saidIsolated -> saidIsolated = false; clientsGoTo = 0
#endif
#ifndef STAYS_ISOLATED
  :: holds[1] && hasHeard && rank == isolated -> rank = unheard
#endif
  /* The gateway has answered for longer than a late notice takes. */
  :: holds[1] && hasHeard && rank == unheard && !(holds[0] && (hearsOwner || saidIsolated)) ->
    rank = ordinary; clientsGoTo = 1
  /* Both hear each other, so the tie-break decides, and the host that stays announces. */
  :: holds[0] && holds[1] && hearsOwner ->
    clientsGoTo = (rank == ordinary); holds[1 - clientsGoTo] = false
  :: else ->
    assert(holds[clientsGoTo] && (clientsGoTo == 0 || hasHeard));
    if :: hasHeard -> assert(holds[0] + holds[1] < 2) :: else fi
  fi
}

active proctype pair() {
  holds[0] = true;
  do
  :: atomic {
    if
    :: act()
    :: rank != none -> hasHeard = true
    :: hasHeard -> hearsOwner = true
#ifdef RESTART_FORGETS
    :: holds[1] -> rank = ordinary
#endif
    fi;
    assert(holds[0] || hasHeard);
    assert(holds[0] || holds[1])
  }
  od
}
