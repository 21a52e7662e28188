/** Commands that only show something: whoever runs one has fixed nothing yet. */
const SHOWING = new RegExp(
  `^(?:${[
    "ls|df|ss|cat|getent|journalctl|openssl x509",
    "ip (?:-\\S+ )*(?:link|addr|address|route|neigh|neighbour) show",
    "systemctl (?:status|cat|show|is-\\w+)",
    "lbctl (?:explain|simulate|status|drift|mon|verify|resource (?:check|config|status))",
    "\\S+ -(?:t|c)", // Tests of a configuration: httpd -t, haproxy -c.
  ].join("|")})(?: |$)`,
);

/**
 * Sorts the remedy that a resource agent proposes: it fixes the problem, or only shows more of it.
 * With `node` it names the node where it has to be run; `lbctl` does the same on each.
 */
export function splitRemedy(
  remedy: string,
  node?: string,
): { readonly fix: string; readonly lookAt: string } {
  const isAnywhere = node === undefined || remedy === "" || remedy.startsWith("lbctl ");
  const [, before = "", command = remedy] = /^(.*, then verify): (.*)$/.exec(remedy) ?? [];
  const told = isAnywhere ? remedy : `${before} on ${node}: ${command}`.trimStart();
  return SHOWING.test(remedy) ? { fix: "", lookAt: told } : { fix: told, lookAt: "" };
}
