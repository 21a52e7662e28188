import { parse } from "yaml";
import { orderedCommands, type RunResult, VIRTUAL_IP, warmCommands } from "../lab/index.ts";
import type { NetworkLab } from "../lab/networks/index.ts";
import { DrillError } from "./drill-error.ts";
import { type DrillHost, type DrillPair, LAB_PLACE, type Place } from "./drill-pair.ts";
import type { DrillOptions } from "./options.ts";
import type { Printer } from "./printer.ts";

const COMMAND_TIMEOUT_MS = 60_000;
const STATUS_TIMEOUT_MS = 30_000;
const CLUSTER_FILE = "/etc/lb-cluster/cluster.yaml";
const HANDED_OVER =
  '<meta_attributes id="addresses-meta">' +
  '<nvpair id="addresses-migrate" name="allow-migrate" value="true"/></meta_attributes>';
const TOKEN_OF_PROFILE_MS = { instant: 200, fast: 200, lan: 1000, guest: 2100, vm: 5000 } as const;

interface Showing {
  readonly printer: Printer;
  readonly input?: string;
  readonly timeoutMs?: number;
}

/** Runs a command line in a host's shell and prints it with its output. */
export async function runShown(
  host: DrillHost,
  line: string,
  { printer, input, timeoutMs = COMMAND_TIMEOUT_MS }: Showing,
): Promise<RunResult> {
  printer.say(`[${host.name}]# ${line}`);
  const result = await host.run("sh", ["-c", line], {
    timeoutMs,
    ...(input === undefined ? {} : { input }),
  });
  for (const text of [result.stdout, result.stderr]) {
    if (text.trim() !== "") printer.say(text.trimEnd().replace(/^lbc2:\S+$/m, "lbc2:..."));
  }
  return result;
}

/** The same, and anything but status 0 ends the drill. */
export async function mustShow(host: DrillHost, line: string, how: Showing): Promise<string> {
  const result = await runShown(host, line, how);
  if (result.status === 0) return result.stdout;
  const end = result.timedOut ? "timed out" : `exit status ${result.status ?? result.signal}`;
  // A benchmark prints nothing on the way, so the command's last line is the only trace of why.
  const said = result.stderr.trim().split("\n").at(-1);
  throw new DrillError(`${host.name}: ${line}: ${end}${said ? `: ${said}` : ""}`);
}

/** What a cluster is built on, and how. */
export interface Building {
  readonly pair: DrillPair;
  readonly place: Place;
  readonly options: DrillOptions;
  readonly printer: Printer;
  readonly network?: NetworkLab | undefined;
}

/**
 * Builds the cluster by lbctl commands alone, in the order of the guide. Machines that are in one
 * already, from an earlier drill, keep it.
 */
export async function buildCluster(building: Building): Promise<void> {
  const { pair, place, options, printer, network } = building;
  const [first, second] = pair.hosts;
  const how = { printer };
  if ((await first.readFile(CLUSTER_FILE)) !== undefined) {
    printer.say(`${first.name} is in a cluster already: the drill goes on with that`);
    return;
  }
  await mustShow(first, setupCommand(building), how);
  printer.say(`[${first.name}]# lbctl cluster token | [${second.name}]# lbctl cluster join -`);
  const token = await first.run("lbctl", ["cluster", "token"], { timeoutMs: COMMAND_TIMEOUT_MS });
  if (token.status !== 0) throw new DrillError(`lbctl cluster token: ${token.stderr.trim()}`);
  await mustShow(second, "lbctl cluster join -", { printer, input: token.stdout });
  // Machines have a systemd, which brings the agent back after a boot.
  const start = place.kind === "machines" ? "lbctl cluster enable && " : "";
  const starting = `${start}lbctl cluster start`;
  await Promise.all(pair.hosts.map((host) => mustShow(host, starting, how)));
  const { form, server } = options;
  const commands = form === "warm" ? warmCommands(server) : orderedCommands(server);
  for (const line of commands)
    await mustShow(first, network?.adapt(line) ?? placed(line, place), how);
  await addGroup(building);
}

/** The same by `lbctl init` and `join`. The lab's hosts get the other form the long way. */
export async function buildByInit(building: Building): Promise<void> {
  const { pair, place, options, printer } = building;
  const [first, second] = pair.hosts;
  const { form, server, secondLink, profile = "lan", tokenMs, transport } = options;
  const isBuilt = (await first.readFile(CLUSTER_FILE)) !== undefined;
  if (isBuilt || (form === "ordered" && place.kind === "namespaces")) return buildCluster(building);
  const init = [
    `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19${secondLink ? ",192.168.34.19" : ""}`,
    server === "apache" ? `--server httpd --config ${place.httpdConfig}` : `--server ${server}`,
    tokenMs === undefined ? `--profile ${profile}` : `--token ${tokenMs}`,
    ...(transport === undefined ? [] : [`--transport ${transport}`]),
    "--yes",
  ].join(" ");
  const timeoutMs = 10 * COMMAND_TIMEOUT_MS * options.slowness;
  const line = /^lbc2:\S+$/m.exec(await mustShow(first, init, { printer, timeoutMs }))?.[0];
  await mustShow(second, "lbctl join -", { printer, input: `${line}\n`, timeoutMs });
  const reshaping = [
    "lbctl resource delete virtual_ip webserver --wait=600",
    ...orderedCommands(server),
  ];
  for (const each of form === "ordered" ? reshaping : []) {
    const paged = each.replace("localhost/server-status", "127.0.0.1:8009/server-status?auto");
    await mustShow(first, placed(paged, place), { printer, timeoutMs });
  }
  await addGroup(building);
}

/** The further addresses that the client pings, IPv4 and IPv6 in turns. */
export function groupAddresses({ addresses }: DrillOptions): string[] {
  return Array.from({ length: addresses }, (_, index) =>
    index % 2 === 0 ? `192.168.33.${100 + index / 2}` : `fd33::${99 + (index + 1) / 2}`,
  );
}

/**
 * Adds the further addresses as members of a group, which start one after the other: the hardest
 * case for many addresses. They come in one change, because 197 commands would take minutes.
 */
async function addGroup({ pair, place, options, printer }: Building): Promise<void> {
  const addresses = groupAddresses(options);
  if (addresses.length === 0) return;
  const [first] = pair.hosts;
  const exported = await first.run("lbctl", ["cib", "export"], { timeoutMs: COMMAND_TIMEOUT_MS });
  const members = addresses.map((ip, index) => memberOf(`address${index + 1}`, ip, place.link));
  const meta = options.form === "warm" ? HANDED_OVER : "";
  const group = `<group id="addresses">${meta}${members.join("")}</group>`;
  const together =
    '<rsc_colocation id="addresses-with-virtual_ip" rsc="addresses" with-rsc="virtual_ip" ' +
    'score="INFINITY"/>';
  const order =
    '<rsc_order id="addresses-after-webserver" first="webserver-clone" then="addresses"/>';
  const constraints = options.form === "warm" ? together + order : together;
  const input = exported.stdout
    .replace("</resources>", `${group}</resources>`)
    .replace("</constraints>", `${constraints}</constraints>`);
  await mustShow(first, "lbctl cib import - --yes", { printer, input });
}

function memberOf(id: string, ip: string, nic: string): string {
  const parameters = { ip, nic, cidr_netmask: ip.includes(":") ? 128 : 32 };
  const pairs = Object.entries(parameters).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  const operations = [
    `<op id="${id}-monitor" name="monitor" interval="30s"/>`,
    `<op id="${id}-start" name="start" interval="0" timeout="20s"/>`,
    `<op id="${id}-stop" name="stop" interval="0" timeout="20s"/>`,
  ];
  return (
    `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">` +
    `<instance_attributes id="${id}-parameters">${pairs.join("")}</instance_attributes>` +
    `<operations>${operations.join("")}</operations></primitive>`
  );
}

/** A command written for the lab's hosts, for hosts that are laid out like this. */
function placed(line: string, { link, httpdConfig }: Place): string {
  const { link: labLink, httpdConfig: labConfig } = LAB_PLACE;
  return line
    .replaceAll(`nic=${labLink} `, `nic=${link} `)
    .replaceAll(`configfile=${labConfig} `, `configfile=${httpdConfig} `);
}

function setupCommand({ pair, options, network }: Building): string {
  const { profile, transport, secondLink, tokenMs } = options;
  const names = pair.hosts.map(({ name }, index) =>
    secondLink ? `${name} addr=192.168.33.${18 + index} addr=192.168.34.${18 + index}` : name,
  );
  const settings = [
    ...(profile === undefined ? [] : ["--profile", profile]),
    ...(tokenMs === undefined ? [] : ["--token", String(tokenMs)]),
    ...(transport === undefined ? [] : ["--transport", transport]),
  ];
  return ["lbctl cluster setup webcluster", network?.nodes ?? names.join(" "), ...settings].join(
    " ",
  );
}

/** The token timeout that the cluster really has, from its file; else what the profile promises. */
export async function tokenMsOf(host: DrillHost, { profile }: DrillOptions): Promise<number> {
  const text = await host.readFile(CLUSTER_FILE);
  const found = text === undefined ? undefined : findToken(parse(text));
  return found ?? TOKEN_OF_PROFILE_MS[profile ?? "lan"];
}

/** Looks for a number under a key that is `token` or begins with it, at any depth. */
function findToken(value: unknown): number | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  for (const [key, inner] of Object.entries(value)) {
    if (/^token(_timeout)?(_ms)?$/.test(key) && typeof inner === "number") return inner;
    const deeper = findToken(inner);
    if (deeper !== undefined) return deeper;
  }
  return undefined;
}

/** What a reader needs when the drill failed: each host's status and its agent's last words. */
export async function describeHosts(pair: DrillPair): Promise<string> {
  const parts = await Promise.all(
    pair.hosts.map(async (host) => {
      if (!host.isUp) return `--- ${host.name} is down`;
      const status = await host.run("lbctl", ["status"], { timeoutMs: STATUS_TIMEOUT_MS });
      const log = (await host.readFile("/var/log/lb-cluster/agent.log")) ?? "(no agent.log)";
      const lines = log.trimEnd().split("\n").slice(-20).join("\n");
      const said = `${status.stdout}${status.stderr}`.trimEnd();
      return `--- ${host.name}: lbctl status\n${said}\n--- ${host.name}: agent.log\n${lines}`;
    }),
  );
  return parts.join("\n");
}
