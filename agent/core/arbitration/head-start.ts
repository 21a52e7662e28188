/**
 * Head start of the serving node when both nodes fence, in milliseconds. Two nodes that lose each
 * other may differ by this much in noticing it.
 */
export function headStartMs(tokenTimeoutMs: number): number {
  return Math.max(250, Math.floor((3 * tokenTimeoutMs) / 10));
}
