/*
 * A lease that has missed its renewal in a pause (agent/core/guard/renew-leases.ts). The owner's
 * processes stand still, with or without its kernel. The peer claims a takeover while the address
 * is silent, and carries it out unless it has heard the owner again. Tokens may be lost or old.
 * A renewal must never prolong an address that the peer has taken over.
 *
 * Broken variants: RENEWS_BLINDLY, TRUSTS_OLD_TOKEN, IGNORES_CLAIM.
 */
bool isInKernel = true, isKernelPaused, isAwake, isDecided;
bool claims, hasTaken, hearsOwner;
/* The newest token that has reached the owner, and whether it echoes one from after the pause. */
bool hasToken, tokenClaims, tokenEchoes;

#if defined(RENEWS_BLINDLY)
#define isCleared true
#elif defined(TRUSTS_OLD_TOKEN)
#define isCleared (hasToken && !tokenClaims)
#elif defined(IGNORES_CLAIM)
#define isCleared (hasToken && tokenEchoes)
#else
#define isCleared (hasToken && tokenEchoes && !tokenClaims)
#endif

active proctype pair() {
  if :: isKernelPaused = true :: skip fi;
  do
  :: atomic {
    if
    :: !isDecided && !isKernelPaused -> isInKernel = false
    :: !isAwake -> isAwake = true; isKernelPaused = false
    :: !hearsOwner && (isKernelPaused || !isInKernel) -> claims = true
    :: claims && !hearsOwner -> hasTaken = true
    :: isAwake -> hearsOwner = true
    :: hearsOwner && !hasTaken -> claims = false
    :: hasToken = true; tokenClaims = claims; tokenEchoes = hearsOwner
    :: isAwake && !isDecided && isInKernel && isCleared -> isDecided = true
    :: isAwake && !isDecided -> isDecided = true; isInKernel = false
    fi;
    assert(!(isDecided && isInKernel && hasTaken))
  }
  od
}
