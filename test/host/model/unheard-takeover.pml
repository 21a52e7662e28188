/*
 * The rank of an unheard takeover (agent/core/agent/takeover/unheard-takeover.ts). Host 0 has kept
 * serving. Host 1 has taken over, with or without an answer of the gateway. Notices and hellos arrive in
 * any order and after any delay; one-owner.pml has their timing. Host 0 may run release 0.7.0.
 *
 * Broken variants: RANK_FALLS, RISES_IN_MEETING, TELLS_OLD_PEER.
 */
bool holds[2] = true;
bool isPeerOld, isUnheard, wasEverHeard, isMeeting;
/* The notices of host 1 that are on their way, and its hello. */
bool saidTookOver, helloUnheard;

active proctype pair() {
  if :: isPeerOld = true :: skip fi;
#ifdef TELLS_OLD_PEER
  if :: isUnheard = true :: skip fi;
#else
  if :: !isPeerOld -> isUnheard = true :: skip fi;
#endif
  wasEverHeard = !isUnheard;
end:
  do
  :: atomic {
    if
    /* Host 1 sends a notice. One that says "unheard" makes host 0 keep the address. */
    :: holds[1] && !isUnheard -> saidTookOver = true
    /* The guards hear each other. */
    :: saidTookOver -> holds[0] = false
    :: holds[0] && isUnheard -> holds[1] = false
    /* The gateway has answered for long enough. */
#ifdef RISES_IN_MEETING
    :: holds[1] && isUnheard -> isUnheard = false; wasEverHeard = true
#else
    :: holds[1] && isUnheard && !isMeeting -> isUnheard = false; wasEverHeard = true
#endif
#ifdef RANK_FALLS
    :: !isUnheard && !isPeerOld && !isMeeting -> isUnheard = true
#endif
    /* The agents exchange hellos, and each applies the tie-break by itself. */
    :: holds[0] && holds[1] && !isMeeting -> isMeeting = true; helloUnheard = isUnheard
    :: isMeeting && (isPeerOld || !helloUnheard) -> holds[0] = false
    :: isMeeting && !isPeerOld && helloUnheard -> holds[1] = false
    fi;
    assert(holds[0] || holds[1]);
    assert(holds[0] || wasEverHeard || isPeerOld)
  }
  od
}
