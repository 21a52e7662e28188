/**
 * The flags that a child Node.js needs in this process's SELinux domain. packaging/run-node sets
 * `--jitless` where executable memory is denied, and commands do not inherit the environment.
 */
export function inheritedNodeFlags(): readonly string[] {
  return (process.env["NODE_OPTIONS"] ?? "").split(" ").filter((flag) => flag === "--jitless");
}
