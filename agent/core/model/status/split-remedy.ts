/** Commands that only show information and fix nothing. */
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
 * Classifies the remedy that a resource agent proposes: it either fixes the problem or only shows
 * more about it. With `node`, the text says where to run it, except for `lbctl`, which works on
 * either node.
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
