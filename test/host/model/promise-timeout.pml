/*
 * The end of a promise by time (`witness-promise-timeout`, agent/core/witness). It
 * extends witness-promise.pml, and begins where the owner relies on the promise and the ring has
 * ended. Every path may fail and heal at any moment, and the owner may crash.
 *
 * The rule has a price: there are two owners if the old one was cut off from tokens, ARP and the
 * witness for the whole timeout, while the witness answered the standby. The model shows that there
 * is no other way, and the variant HAS_NO_PRICE prints the trace of that one.
 *
 * Broken variants: COUNTS_OUTAGE, IGNORES_ARP, IGNORES_RECORD, LIFTS_BEFORE_WRITE, SKIPS_FENCING.
 */
#define TIMEOUT 3

bool isServing = true, isGiven = true, hasTaken, hasFencing;
/* The paths: between the hosts, and from each to the witness. */
bool tokens, arp, ownerReaches, standbyReaches;
/* The owner has written since the standby last read. */
bool isRecordNew;
/* Ticks of silence as the standby counts them, and ticks for which the owner really was isolated. */
byte silent, isolated;

inline count(ticks, goesOn) {
  ticks = (goesOn -> (ticks < TIMEOUT -> ticks + 1 : ticks) : 0)
}

active proctype pair() {
  bool isHeard;
  if
  :: hasFencing = true
  :: skip
  fi;
  do
  :: tokens = !tokens
  :: arp = !arp
  :: ownerReaches = !ownerReaches
  :: standbyReaches = !standbyReaches
  :: isServing = false
  :: d_step {
       isRecordNew = isRecordNew || (isServing && ownerReaches);
       isHeard = isServing && tokens;
#ifndef IGNORES_ARP
       isHeard = isHeard || (isServing && arp);
#endif
#ifndef IGNORES_RECORD
       isHeard = isHeard || (isRecordNew && standbyReaches);
#endif
       isRecordNew = isRecordNew && !standbyReaches;
#ifdef COUNTS_OUTAGE
       count(silent, !isHeard);
#else
       count(silent, (!isHeard && standbyReaches));
#endif
       count(isolated, (!tokens && !arp && !ownerReaches && standbyReaches));
       /* An owner that reads that it was passed lets go. */
       isServing = isServing && !(hasTaken && ownerReaches)
     }
#ifdef LIFTS_BEFORE_WRITE
  :: d_step { silent == TIMEOUT && !hasFencing -> isGiven = false }
#endif
  /* The write names the owner's record as it was last read. */
  :: d_step {
#ifndef SKIPS_FENCING
       !hasFencing &&
#endif
       !hasTaken && standbyReaches && !isRecordNew && (silent == TIMEOUT || (!isGiven && silent > 0)) ->
       hasTaken = true; isGiven = false;
       assert(hasFencing == 0);
#ifdef HAS_NO_PRICE
       assert(isServing == 0);
#endif
       if
       :: isServing -> assert(isolated == TIMEOUT)
       :: else
       fi
     }
  od
}
