const CURE = "upgrade lb-cluster on this host, or move the file away";

/**
 * The one line that refuses a file which a newer release has written. Null for a format up to
 * `known`, and for a value that is no number: such a file is damaged, not newer.
 */
export function refuseNewerFormat(
  file: string,
  found: unknown,
  known: number,
  cure = CURE,
): string | null {
  if (typeof found !== "number" || found <= known) return null;
  return `${file} has format ${found}, and this release reads up to format ${known}; ${cure}`;
}
