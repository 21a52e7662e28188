/** A host with a real firewall and a client, in namespaces. The kernel judges our reading of it. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { isSubset, setOf } from "../../../ctl/firewall/address-sets.ts";
import { type RunTool, readHostFirewall } from "../../../ctl/firewall/host-firewall.ts";
import { admit, packetFor } from "../../../ctl/firewall/packet-filter.ts";
import { endChild, mustRun, runCommand, startCommand } from "../../lab/run-command.ts";

const CLIENTS = {
  office: "10.1.0.5",
  stranger: "203.0.113.9",
  office6: "fd01::5",
  stranger6: "2001:db8::9",
} as const;
const [HOST, HOST6] = ["192.0.2.18", "fd33::18"];
const PORT = 8080;
const COMMAND_MAX_MS = 300_000;
const NOT_FOUND = 127;

export const EVERYBODY = Object.keys(CLIENTS).join(" ");

/** Shell lines that set up a firewall, and the names of the clients that reach port 8080. */
export interface FirewallRow {
  readonly name: string;
  readonly setup: string;
  readonly admits: string;
  /** Those after `firewall-cmd --reload`, if they differ. */
  readonly later?: string;
  /** Our reading, where it has to differ from the kernel because it overlooks a ban. */
  readonly read?: string;
  /** Whether firewalld has rules of the operator's. Absent: it does not run. */
  readonly hasOwnRules?: boolean;
}

const SERVER = `require("net").createServer((one) => one.on("error", () => {}).end())
  .listen(${PORT}, () => console.log("up"))`;
/** A SYN that is dropped is sent again after a second, which shows that the first had no answer. */
const CLIENT = `for (const [name, localAddress] of Object.entries(${JSON.stringify(CLIENTS)})) {
  const host = localAddress.includes(":") ? "${HOST6}" : "${HOST}";
  const one = require("net").connect({ host, port: ${PORT}, localAddress, timeout: 2500 });
  one.on("connect", () => { console.log(name); one.destroy(); }).on("error", () => {});
  one.on("timeout", () => setImmediate(() => one.destroy()));
}`;

/** `tree` is the root of a system that has the programs; absent: this machine has them. */
export async function checkRow(row: FirewallRow, tree?: string): Promise<void> {
  const children: ChildProcess[] = [];
  const hold = async (...words: readonly string[]): Promise<string> => {
    const child = startCommand(words);
    children.push(child);
    await Promise.race([once(child.stdout ?? child, "data"), once(child, "exit")]);
    return String(child.pid);
  };
  try {
    const host = await hold("unshare", "--net", process.execPath, "-e", SERVER);
    const client = await hold("unshare", "--net", "sh", "-c", "echo up; exec sleep infinity");
    await connect(host, client);
    const inHost = ["nsenter", "-t", host, "--net"];
    const system = tree === undefined ? inHost : await boot(tree, inHost, hold);
    const options = { timeoutMs: COMMAND_MAX_MS };
    const run: RunTool = async (program, words) => {
      const { status, stdout } = await runCommand([...system, program, ...words], options);
      if (status === NOT_FOUND) return "";
      return status === 0 ? stdout.trim() : null;
    };
    const ask = async (): Promise<string> => {
      const said = await mustRun(["nsenter", "-t", client, "-n", process.execPath, "-e", CLIENT]);
      return nameClients((name) => said.split("\n").includes(name));
    };
    await mustRun([...system, "sh", "-ec", row.setup], options);
    assert.equal(await ask(), row.admits, "the kernel");
    const firewall = await readHostFirewall(run, undefined, ["eth0"]);
    for (const time of ["now", "later"] as const) {
      const expected = (time === "later" ? row.later : undefined) ?? row.read ?? row.admits;
      for (const bound of ["surely", "possibly"] as const) {
        const read = nameClients((_name, ip) => {
          const packet = packetFor(`${PORT}/tcp`, "eth0", ip.includes(":") ? HOST6 : HOST);
          const found = admit(
            firewall.filtersOf("eth0", time),
            packet,
            setOf([ip]),
            firewall.banned,
          );
          return isSubset(setOf([ip]), found[bound]);
        });
        assert.equal(read, expected, `our reading: ${bound}, ${time}`);
      }
    }
    assert.equal(firewall.ownRules.length > 0, row.hasOwnRules ?? false, `${firewall.ownRules}`);
    if (row.later === undefined) return;
    await mustRun([...system, "firewall-cmd", "--reload"], options);
    assert.equal(await ask(), row.later, "the kernel after a reload");
  } finally {
    await Promise.all(children.map(endChild));
  }
}

function nameClients(isIn: (name: string, ip: string) => boolean): string {
  return Object.entries(CLIENTS)
    .flatMap(([name, ip]) => (isIn(name, ip) ? name : []))
    .join(" ");
}

/** Neighbours are fixed, so that a row needs no rules for neighbour discovery. */
async function connect(host: string, client: string): Promise<void> {
  const macs = ["02:00:00:00:00:01", "02:00:00:00:00:02"];
  const peer = `name eth0 address ${macs[1]} netns ${client}`;
  const veth = `eth0 address ${macs[0]} type veth peer ${peer}`;
  const sides = [
    { pid: host, own: [HOST, HOST6], other: Object.values(CLIENTS), mac: macs[1] },
    { pid: client, own: Object.values(CLIENTS), other: [HOST, HOST6], mac: macs[0] },
  ];
  for (const { pid, own, other, mac } of sides) {
    const lines = [
      ...(pid === host ? [`link add ${veth}`] : []),
      "link set lo up",
      "link set eth0 up",
      ...own.map((ip) => `address add ${ip} dev eth0${ip.includes(":") ? " nodad" : ""}`),
      ...other.flatMap((ip) => [
        `route add ${ip} dev eth0`,
        `neigh add ${ip} lladdr ${mac} dev eth0`,
      ]),
    ];
    await mustRun(["nsenter", "-t", pid, "-n", "ip", "-batch", "-"], { input: lines.join("\n") });
  }
}

/** Enters a throwaway copy of the tree, whose processes end with it. Returns the way in. */
async function boot(
  tree: string,
  inHost: readonly string[],
  hold: (...words: readonly string[]) => Promise<string>,
): Promise<readonly string[]> {
  const script = `mount -t tmpfs t /mnt; cd /mnt; mkdir up work root
    mount -t overlay o -o lowerdir="$0",upperdir=up,workdir=work root
    mount --rbind /dev root/dev; mount -t proc p root/proc; echo up; exec sleep infinity`;
  const pid = await hold(...inHost, "unshare", "-mpf", "--kill-child", "sh", "-ec", script, tree);
  const enter = ["nsenter", "-t", pid, "-n", "-m", `--pid=/proc/${pid}/ns/pid_for_children`];
  return [...enter, "chroot", "/mnt/root", "env"];
}
