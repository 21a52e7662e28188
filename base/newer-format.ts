/**
 * The one line that refuses a file which a newer release has written. Null for a format up to
 * `known`, and for a value that is no number: such a file is damaged, not newer.
 */
export function refuseNewerFormat(file: string, found: unknown, known: number): string | null {
  if (typeof found !== "number" || found <= known) return null;
  const cure = "upgrade lb-cluster on this host, or move the file away";
  return `${file} has format ${found}, and this release reads up to format ${known}; ${cure}`;
}
