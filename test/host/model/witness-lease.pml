/*
 * The lease at the witness (agent/core/witness, docs/develop/witness-and-fencing.md#the-witness).
 * The owner renews its record; the other host takes over by a write that names the record which it
 * has seen unchanged. A tick is 500 ms. Any query and any answer may be late or lost, and the owner
 * may stop renewing.
 *
 * Broken variants: FORGETS_KERNEL, COUNTS_FROM_ANSWER, WRITES_BLINDLY.
 */
#define HOLD 3
#define KERNEL 5
#ifdef FORGETS_KERNEL
#define LEASE HOLD
#else
#define LEASE (HOLD + KERNEL)
#endif
#define LATE_MAX 2

/* The store: whether the record has changed since the other host read it, and who wrote it. */
bool isRenewed, isPassed;
/* The owner: time for which its address may still be there, and its open renewal. */
byte stays = HOLD + KERNEL, sentAgo;
mtype = { idle, sent, written, taken };
mtype renewal = idle;
/* The other host: time since the answer that showed the record. */
byte unchanged;
mtype takeover = idle;

active proctype pair() {
  do
  :: d_step { renewal == idle && stays > KERNEL -> renewal = sent; sentAgo = 0 }
  :: d_step { renewal == sent && !isPassed -> renewal = written; isRenewed = true }
  :: d_step {
    renewal == written ->
    renewal = idle;
#ifdef COUNTS_FROM_ANSWER
    stays = HOLD + KERNEL
#else
    stays = HOLD + KERNEL - sentAgo
#endif
  }
  :: d_step { renewal != idle -> renewal = idle }
  :: d_step { takeover == idle && isRenewed -> isRenewed = false; unchanged = 0 }
  :: d_step { takeover == idle && unchanged >= LEASE -> takeover = sent }
  :: d_step { takeover == sent -> takeover = idle }
  :: d_step {
#ifdef WRITES_BLINDLY
    takeover == sent ->
#else
    takeover == sent && !isRenewed ->
#endif
    isPassed = true;
    takeover = taken;
    assert(stays == 0)
  }
  :: d_step {
    renewal == idle || sentAgo < LATE_MAX ->
    sentAgo = (renewal == idle -> 0 : sentAgo + 1);
    stays = (stays > 0 -> stays - 1 : 0);
    unchanged = (unchanged < LEASE -> unchanged + 1 : LEASE)
  }
  od
}
