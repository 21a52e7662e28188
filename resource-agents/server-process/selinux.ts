/**
 * SELinux for a server in its unit. The server's own test runs unconfined, and so says nothing
 * about the ports that the policy allows; booleans and port labels are set on each host.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CONNECT_BOOLEANS } from "../../base/index.ts";
import {
  blocks,
  type ComparedItem,
  isDone,
  type Obstacle,
  type ResourceAgentContext,
  warns,
} from "../contract.ts";
import { listFolder, readText } from "../host-checks/index.ts";

const KERNEL = "/sys/fs/selinux";
const ANSWER_MAX_MS = 20_000;
const BOOLEANS = { httpd: /^(?:httpd_|nis_enabled$)/, haproxy: /^(?:haproxy_|nis_enabled$)/ };
/** Port 0 has no label. If it is denied, so is the probe itself, whatever the server may do. */
const CONTROL = "bind:0";
/**
 * Prints the ports that a domain is denied. The kernel judges a port by the label of the socket,
 * before it looks at the address. No host has the first address, and TCP refuses the second, so no
 * port is taken and no packet is sent. A child, because the label holds for all new sockets.
 */
const TRY_PORTS = `
const net = require("node:net"), [label, ...tries] = process.argv.slice(1);
require("node:fs").writeFileSync("/proc/thread-self/attr/sockcreate", label, { flag: "r+" });
for (const one of tries) {
  const [verb, port] = one.split(":");
  const socket = verb === "bind"
    ? net.createServer().listen(+port, "192.0.2.0", () => socket.close())
    : net.connect(+port, "224.0.0.0", () => socket.destroy());
  socket.on("error", ({ code }) => code === "EACCES" && process.stdout.write(one + "\\n"));
}`;

/** The policy's module for a server: nginx runs under that of httpd. */
export type PolicyModule = keyof typeof BOOLEANS;

/** The TCP ports that a server's files name. */
export interface UsedPorts {
  readonly listeners: readonly number[];
  readonly backends: readonly number[];
}

/** Answers of the policy, by binary. Each denial is also an entry in the audit log. */
const answers = new Map<string, { readonly key: string; readonly found: readonly Obstacle[] }>();

/** True where SELinux is enforcing or permissive. `root` prefixes all paths, for tests. */
export function hasSelinux(root = "/"): boolean {
  return readText(join(root, KERNEL, "enforce")) !== "";
}

/** Finds the ports that the server could not use in its unit. */
export async function checkSelinux(
  context: Pick<ResourceAgentContext, "run" | "usesUnit">,
  { binary, listeners, backends }: UsedPorts & { readonly binary: string },
  root = "/",
): Promise<readonly Obstacle[]> {
  const isEnforcing = readText(join(root, KERNEL, "enforce")).trim() === "1";
  if (context.usesUnit !== true || !isEnforcing) return [];
  const options = { timeoutMs: ANSWER_MAX_MS };
  const label = await context.run("stat", ["-L", "--format=%C", "--", binary], options);
  const name = /:(httpd|haproxy)_exec_t\b/.exec(isDone(label) ? label.stdout : "")?.[1];
  if (name !== "httpd" && name !== "haproxy") return [];
  const tries = [
    ...[...new Set(listeners)].map((port) => `bind:${port}`),
    ...[...new Set(backends)].map((port) => `connect:${port}`),
  ];
  // The status page counts each load of the policy and each change of a boolean.
  const key = JSON.stringify([name, tries, readFileSync(join(root, KERNEL, "status"), "hex")]);
  const known = answers.get(binary);
  if (known?.key === key) return known.found;
  const words = ["-e", TRY_PORTS, `system_u:system_r:${name}_t:s0`, CONTROL, ...tries];
  const said = await context.run(process.execPath, words, options);
  const unknown = [warns(`SELinux: could not find out which ports ${name}_t may use`)];
  if (said.kind !== "exited") return unknown;
  const lines = said.stdout.split("\n");
  const denied = tries.filter((one) => lines.includes(one));
  const isValid = said.status === 0 && !lines.includes(CONTROL);
  const found = isValid ? describeDenied(name, denied, root) : unknown;
  answers.set(binary, { key, found });
  return found;
}

function describeDenied(name: PolicyModule, denied: readonly string[], root: string): Obstacle[] {
  const portsOf = (verb: string): string[] =>
    denied.filter((one) => one.startsWith(verb)).map((one) => one.replace(/^\D+/, ""));
  const unbound = portsOf("bind").map((port) => {
    // -a refuses a port that has a label of its own, and -m one that has none.
    const label = (how: string) => `semanage port ${how} -t http_port_t -p tcp ${port}`;
    const problem = `port ${port}: SELinux does not let ${name}_t listen there`;
    return blocks(problem, `${label("-a")} || ${label("-m")}`);
  });
  const unreached = portsOf("connect").join(", ");
  if (unreached === "") return unbound;
  const known = listFolder(join(root, KERNEL, "booleans"));
  const boolean = CONNECT_BOOLEANS[name].find((one) => known.includes(one));
  const problem = `backend port ${unreached}: SELinux does not let ${name}_t connect there`;
  const remedy = boolean === undefined ? "" : `setsebool -P ${boolean} on`;
  return [...unbound, warns(problem, remedy)];
}

/** The mode, the server's booleans that are on, and the labels that were given to its ports. */
export function compareSelinux(name: PolicyModule, used: UsedPorts, root = "/"): ComparedItem[] {
  const read = (...path: readonly string[]): string => readText(join(root, ...path));
  const item = (what: string, value: string): ComparedItem => ({
    kind: "sysctl",
    name: `SELinux ${what}`,
    value,
  });
  const booleans = listFolder(join(root, KERNEL, "booleans")).filter(
    (one) => BOOLEANS[name].test(one) && read(KERNEL, "booleans", one).startsWith("1"),
  );
  const store = /^SELINUXTYPE=(\S+)/m.exec(read("/etc/selinux/config"))?.[1] ?? "targeted";
  const local = read("/var/lib/selinux", store, "active/ports.local");
  const ranges = [...local.matchAll(/^portcon tcp (\d+)(?: *- *(\d+))? +\w+:\w+:(\w+)/gm)];
  const labels = [...new Set([...used.listeners, ...used.backends])].flatMap((port) => {
    const type = ranges.find(([, from, to = from]) => Number(from) <= port && port <= Number(to));
    return type === undefined ? [] : [item(`label of port ${port}`, type[3] ?? "")];
  });
  return [
    item("mode", read(KERNEL, "enforce").trim() === "1" ? "enforcing" : "permissive"),
    ...booleans.map((one) => item(`boolean ${one}`, "on")),
    ...labels,
  ];
}
