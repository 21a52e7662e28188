/** The standard error of `lbctl` without its progress, which depends on the machine's speed. */
export function withoutProgress(stderr: string): string {
  return stderr.replace(/^.*\.\.\. \d+ s\n/gm, "");
}
