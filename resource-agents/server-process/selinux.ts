/**
 * SELinux for a server in its unit. The server's own test runs unconfined, and so says nothing
 * about the ports and files that the policy allows.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CONNECT_BOOLEANS, type Obstacle, selinuxCommand } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import { inheritedNodeFlags, listFolder } from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { checkWrittenLabels } from "./selinux-files.ts";
import { isEnforcing, type PolicyModule, SELINUX_FS } from "./selinux-state.ts";
import type { SitePath } from "./site-path.ts";

const ANSWER_MAX_MS = 20_000;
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

/** The TCP ports that a server's files name. */
export interface UsedPorts {
  readonly listeners: readonly number[];
  readonly backends: readonly number[];
}

/** Answers of the policy, by binary. Each denial is also an entry in the audit log. */
const answers = new Map<string, { readonly key: string; readonly found: readonly Obstacle[] }>();

type ConfinedServer = UsedPorts & { readonly binary: string; readonly paths?: readonly SitePath[] };

/** Finds what the server could not use in its unit. `root` prefixes all paths, for tests. */
export async function checkSelinux(
  context: Pick<ResourceAgentContext, "run" | "usesUnit">,
  server: ConfinedServer,
  root = "/",
): Promise<readonly Obstacle[]> {
  if (context.usesUnit !== true || !isEnforcing(root)) return [];
  const { binary, paths = [] } = server;
  const options = { timeoutMs: ANSWER_MAX_MS };
  const label = await context.run("stat", ["-L", "--format=%C", "--", binary], options);
  const name = /:(httpd|haproxy)_exec_t\b/.exec(isDone(label) ? label.stdout : "")?.[1];
  if (name !== "httpd" && name !== "haproxy") return [];
  return [
    ...(await checkPortLabels(context, name, server, root)),
    ...(name === "httpd" ? await checkWrittenLabels(context, paths) : []),
  ];
}

async function checkPortLabels(
  context: Pick<ResourceAgentContext, "run">,
  name: PolicyModule,
  { binary, listeners, backends }: ConfinedServer,
  root: string,
): Promise<readonly Obstacle[]> {
  const tries = [
    ...[...new Set(listeners)].map((port) => `bind:${port}`),
    ...[...new Set(backends)].map((port) => `connect:${port}`),
  ];
  // The status page counts each load of the policy and each change of a boolean.
  const key = JSON.stringify([name, tries, readFileSync(join(root, SELINUX_FS, "status"), "hex")]);
  const known = answers.get(binary);
  if (known?.key === key) return known.found;
  const label = `system_u:system_r:${name}_t:s0`;
  const words = [...inheritedNodeFlags(), "-e", TRY_PORTS, label, CONTROL, ...tries];
  const said = await context.run(process.execPath, words, { timeoutMs: ANSWER_MAX_MS });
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
    const problem = `port ${port}: SELinux does not let ${name}_t listen there`;
    return blocks(problem, selinuxCommand({ kind: "port", subject: port }, "", "http_port_t"));
  });
  const unreached = portsOf("connect").join(", ");
  if (unreached === "") return unbound;
  const known = listFolder(join(root, SELINUX_FS, "booleans"));
  const boolean = CONNECT_BOOLEANS[name].find((one) => known.includes(one));
  const problem = `backend port ${unreached}: SELinux does not let ${name}_t connect there`;
  const remedy = boolean === undefined ? "" : `setsebool -P ${boolean} on`;
  return [...unbound, warns(problem, remedy)];
}
