/** Reasons that differ only in attempts, seconds or days count as the same, and are logged once. */
export function withoutNumbers(reason: string): string {
  return reason.replaceAll(/\d+/g, "");
}
