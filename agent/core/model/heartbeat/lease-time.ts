/**
 * Longest delay between the end of an address's lifetime and its removal. The kernel checks
 * lifetimes at most once a second, counted from the last change of any address of the host, and
 * rounds up by a quarter (`check_lifetime` in net/ipv4/devinet.c, `addrconf_verify_rtnl` in
 * net/ipv6/addrconf.c).
 */
const REMOVED_LATE_MAX_MS = 1250;

/**
 * Longest time for which addresses stay on a host without its agent, in milliseconds: a restart of
 * the agent holds them for 10 s, and the kernel removes them a little late.
 */
export const HELD_FOR_AGENT_MAX_MS = 12_000;

/**
 * Time for which a host that resumes from a pause waits for a token that shows that the peer has
 * taken nothing over. The peer answers at once, so this only has to cover a busy host.
 */
export const AFTER_PAUSE_MS = 100;

/** Kernel lifetime of a leased address: whole seconds, at least the kernel's smallest, 1. */
export function leaseLifetimeSec(tokenTimeoutMs: number): number {
  return Math.max(1, Math.ceil(tokenTimeoutMs / 2 / 1000));
}

/**
 * Longest time after its last renewal that a leased address may still be there, in milliseconds.
 */
export function leaseEndMaxMs(tokenTimeoutMs: number): number {
  return leaseLifetimeSec(tokenTimeoutMs) * 1000 + REMOVED_LATE_MAX_MS;
}
