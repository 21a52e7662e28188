/** The prefix of a finding that says why a resource may not run on a node; both nodes read it. */
const FORBIDDEN = "may not run there";

/** The problem of a finding about a node that constraints or failures forbid. */
export function forbiddenBy(cause: string): string {
  return `${FORBIDDEN}: ${cause}`;
}

/** True for a finding with such a problem. */
export function isForbidden({ problem }: { readonly problem: string }): boolean {
  return problem.startsWith(FORBIDDEN);
}
