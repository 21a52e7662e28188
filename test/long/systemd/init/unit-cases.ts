/** The life of a pair of a server without a built-in agent, by the commands of its recipe. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { monotonicMs } from "../../../lab/clock.ts";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { readDocument } from "../documents/document.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import type { InitCase } from "./init-cases.ts";
import {
  askPage,
  OTHER_SERVERS,
  type OtherServer,
  pollSite,
  SITE,
  startDownload,
  startOwnBackend,
} from "./other-servers.ts";
import {
  destroy,
  FIRST,
  type Hosts,
  INIT,
  listHosts,
  mainPid,
  must,
  READY,
  reset,
  SECOND,
  secretOf,
  type,
  untilReady,
} from "./two-hosts.ts";

const RECIPE = "docs/recipes/any-server.md";
const BACKUP = "/root/webcluster.backup";
/** A request that a dead server has left waiting is given up, as by a client that tries again. */
const RETRY_MS = 500;

interface Life {
  readonly hosts: Hosts;
  readonly server: OtherServer;
  readonly endDownloads: () => void;
}

/** Each step begins with a ready pair, and returns what it has measured. */
const STEPS: Readonly<Record<string, (life: Life) => Promise<string>>> = {
  move,
  deploy,
  broken,
  recipe,
  kill,
  lacks,
  restore,
  later,
};

export const UNIT_STEPS = Object.keys(STEPS);

/** One case for each server, with these steps between the join and the removal. */
export function listUnitCases(steps: readonly string[]): readonly InitCase[] {
  return OTHER_SERVERS.map((server) => ({
    name: `unit-${server.unit}`,
    promise: "a server without a built-in agent becomes a pair, and clients notice no change",
    run: (hosts: Hosts) => live(hosts, server, steps),
  }));
}

async function live(hosts: Hosts, server: OtherServer, steps: readonly string[]): Promise<string> {
  const backend = startOwnBackend();
  const life = { hosts, server, endDownloads: backend.endDownloads };
  try {
    const figures = [`pair: ${await pair(life)}`];
    for (const [name, step] of Object.entries(STEPS).filter(([one]) => steps.includes(one))) {
      hosts.say(`\n-- ${name}`);
      figures.push(`${name}: ${await step(life)}`);
      hosts.say(`-- ${figures.at(-1)}`);
      await untilReady(hosts);
    }
    await destroy(hosts);
    assert.equal((await askPage(FIRST)).problem, "");
    await must(hosts, hosts.ip1, `systemctl is-enabled ${server.unit}`);
    return `\n  ${figures.join("\n  ")}`;
  } catch (error) {
    await type(hosts, hosts.ip1, "lbctl status; lbctl drift; lbctl timeline | tail -n 30");
    const journal = `journalctl --no-pager --lines=15 --unit=${server.unit}`;
    for (const one of hosts.both) await type(hosts, one, journal);
    throw error;
  } finally {
    backend.server.close().closeAllConnections();
    const line = `lbctl cluster destroy --yes; ${server.remove}`;
    await Promise.all(hosts.both.map((one) => one.run(["sh", "-c", line])));
  }
}

export function commandsOf(title: string): readonly string[] {
  const [section] = readDocument(readFileSync(RECIPE, "utf8"), title);
  assert.ok(section !== undefined, `${RECIPE} has commands in "${title}"`);
  return section.commands.map(({ text }) => text);
}

/** Does the work while a client polls, which must not notice it. */
async function unnoticed(host: string, work: () => Promise<unknown>): Promise<string> {
  const end = pollSite(host);
  const ended = await work().then(end, async (error: unknown) => {
    await end();
    throw error;
  });
  assert.deepEqual(ended.failed, []);
  return `0 of ${ended.requests} requests failed`;
}

async function pair({ hosts, server }: Life): Promise<string> {
  const { ip1, ip2 } = hosts;
  await ip1.must(["sh", "-ec", server.install]);
  for (const [path, input] of Object.entries(server.files)) {
    await ip1.must(["sh", "-c", 'mkdir -p "${0%/*}" && cat >"$0"', path], { input });
  }
  await ip1.must(["sh", "-ec", server.setUp]);
  await until("the server serves", LIMIT_MS, async () => (await askPage(FIRST)).problem === "");
  const pid = await mainPid(ip1, server.unit);
  const [usual = "", join = ""] = commandsOf("Make the pair");
  const init = commandsOf(server.title).find((line) => line.startsWith("lbctl init")) ?? usual;
  if (init !== usual) {
    // Without a word of the operator, the pair is that of the built-in server.
    const { said } = await must(hosts, ip1, `${usual} --plan`);
    assert.match(said, /run nginx on both hosts/);
    assert.doesNotMatch(said, new RegExp(`run ${server.unit} on both hosts`));
    assert.match(said, new RegExp(`--server ${server.unit}`));
    // On a terminal the unit is offered. The answers accept it, and then decline the plan.
    const answers = `for answer in y n; do until grep -qs y/N typed; do sleep 0.1; done
      : >typed; echo $answer; done`;
    const terminal = `script -qec '${usual}' /dev/null | tee -a typed`;
    const asked = await type(hosts, ip1, `cd /tmp; ${answers} | timeout 120 ${terminal}`);
    assert.match(asked.said, new RegExp(`${server.unit} listens on 80\\. Run it on both hosts`));
    assert.match(asked.said, new RegExp(`run ${server.unit} on both hosts`));
  }
  const figures = await unnoticed(FIRST, async () => {
    const include = server.include === undefined ? "" : ` --include ${server.include}`;
    const secret = secretOf(await must(hosts, ip1, `${init}${include} --yes`));
    await unnoticed(VIRTUAL_IP, async () => {
      const before = (await listHosts(hosts))[1];
      const refused = await type(hosts, ip2, join, secret);
      assert.equal(refused.status, 2);
      assert.match(refused.said, new RegExp(`lacks software.*${server.unit}`));
      assert.deepEqual((await listHosts(hosts))[1], before);
      await ip2.must(["sh", "-ec", server.install]);
      assert.ok((await must(hosts, ip2, join, secret)).said.split("\n").includes(READY));
    });
  });
  assert.equal(await mainPid(ip1, server.unit), pid);
  assert.equal((await askPage(SECOND)).problem, "");
  const look = "lbctl resource config webserver; lbctl resource files; lbctl drift; lbctl status";
  await must(hosts, ip1, look);
  await untilReady(hosts);
  return figures;
}

export async function findRoles({ ip1, ip2 }: Hosts): Promise<readonly [Machine, Machine]> {
  return (await holds(ip1)) ? [ip1, ip2] : [ip2, ip1];
}

async function holds(machine: Machine): Promise<boolean> {
  return (await machine.must(["ip", "-o", "address"])).includes(` ${VIRTUAL_IP}/`);
}

async function move({ hosts, endDownloads }: Life): Promise<string> {
  const [active, standby] = await findRoles(hosts);
  const figures = await unnoticed(VIRTUAL_IP, async () => {
    const lastBytes = await startDownload(VIRTUAL_IP);
    const leaving = must(hosts, active, `lbctl node standby ${active.name} --wait`);
    await until("the address has moved", LIMIT_MS, () => holds(standby));
    // The download goes on at the old host for as long as this takes.
    const { said } = await must(hosts, standby, "lbctl status | grep draining");
    endDownloads();
    assert.equal(await lastBytes(), "end", said);
    await leaving;
    await must(hosts, active, `lbctl node unstandby ${active.name} --wait`);
  });
  return `${figures}, and the download is whole`;
}

async function expectRelease(release: string): Promise<void> {
  for (const host of [FIRST, SECOND]) {
    assert.deepEqual(await askPage(host), { problem: "", release }, host);
  }
}

async function deploy({ hosts, server }: Life): Promise<string> {
  const [deploying = "", undoing = ""] = commandsOf("Change the configuration");
  const [active] = await findRoles(hosts);
  return unnoticed(VIRTUAL_IP, async () => {
    await must(hosts, active, `sed -i '/X-Release/s/one/two/' ${server.edited}`);
    await must(hosts, active, `${deploying} --yes`);
    await expectRelease("two");
    await must(hosts, active, `${undoing} --yes`);
    await expectRelease("one");
  });
}

/** The file is broken on the active host, where a careless reload would do the most harm. */
async function broken({ hosts, server }: Life): Promise<string> {
  return unnoticed(VIRTUAL_IP, async () => {
    for (const [path, complaint] of Object.entries(server.breakable)) {
      await untilReady(hosts);
      const [active, standby] = await findRoles(hosts);
      const pid = await mainPid(active, server.unit);
      // An undone edit counts as unread unless the file was inspected after the last restart.
      await must(hosts, active, "lbctl drift --now");
      await must(hosts, active, `echo '}{ nonsense: [' >>${path}`);
      const { status, said } = await type(hosts, active, "lbctl resource deploy webserver --yes");
      assert.equal(status, 1);
      assert.match(said, complaint);
      assert.equal(await mainPid(active, server.unit), pid);
      await expectRelease("one");
      assert.equal(standby.read(path), server.files[path]);
      // The edit stays where it was made, for the operator to correct.
      await must(hosts, active, `sed -i '$d' ${path}`);
      assert.equal(active.read(path), server.files[path]);
    }
  });
}

/** The lines for this server, then a reload and a restart. */
async function recipe(life: Life): Promise<string> {
  const { hosts, server } = life;
  const lines = commandsOf(server.title).filter((line) => !line.startsWith("lbctl init"));
  const figures = await unnoticed(VIRTUAL_IP, async () => {
    const more = ["lbctl resource reload webserver", "lbctl resource restart webserver"];
    for (const line of new Set([...lines, ...more])) {
      for (const host of line.includes("sysctl") ? hosts.both : [hosts.ip1])
        await must(hosts, host, line);
    }
    await untilReady(hosts);
    const [active, standby] = await findRoles(hosts);
    await must(hosts, active, `systemctl restart ${server.unit}`);
    assert.ok(await holds(standby), "a restart by systemd hands the address over");
  });
  if (!lines.some((line) => line.includes("check_command"))) return figures;
  return `${figures}; with the check, ${await broken(life)}`;
}

async function kill({ hosts, server }: Life): Promise<string> {
  const main = `"$(systemctl show --value --property=MainPID ${server.unit})"`;
  const blows = { killed: `kill -KILL ${main}`, stopped: `systemctl stop ${server.unit}` };
  const figures: string[] = [];
  for (const [name, line] of Object.entries(blows)) {
    await untilReady(hosts);
    const [active, standby] = await findRoles(hosts);
    const pid = await mainPid(active, server.unit);
    const end = pollSite(VIRTUAL_IP, RETRY_MS);
    try {
      await must(hosts, active, line);
      // A server that is back at once after a kill keeps the address.
      const isBack = async () => ![pid, "0"].includes(await mainPid(active, server.unit));
      await until("the server is back", LIMIT_MS, isBack);
      if (name === "stopped") assert.ok(await holds(standby), "the address has moved");
      await must(hosts, standby, "lbctl resource cleanup --wait");
      await untilReady(hosts);
    } finally {
      const { failed, gapMs } = await end();
      figures.push(`${name}, ${gapMs} ms without a page and ${failed.length} failed requests`);
    }
    await expectRelease("one");
  }
  return figures.join("; ");
}

async function lacks({ hosts, server }: Life): Promise<string> {
  const { unit, program, edited, portFile } = server;
  const away = (path: string) => [`mv ${path} /root/away`, `mv /root/away ${path}`, path];
  const setPort = (from: number, to: number): string =>
    `sed -i 's/:${from}\\b/:${to}/' ${portFile}
    systemctl daemon-reload; systemctl restart ${unit}`;
  const faults = {
    program: away(program),
    file: away(edited),
    port: [setPort(80, 8088), setPort(8088, 80), "listens on port 80"],
  };
  const figures: string[] = [];
  const [active, standby] = await findRoles(hosts);
  await unnoticed(VIRTUAL_IP, async () => {
    for (const [name, [fault = "", cure = "", cause = ""]] of Object.entries(faults)) {
      const atMs = monotonicMs();
      await must(hosts, standby, fault);
      await until(`the status names the missing ${name}`, LIMIT_MS, async () => {
        const { stdout } = await active.run(["lbctl", "status"]);
        return /^.*NOT READY/.test(stdout) && stdout.includes(cause);
      });
      figures.push(`${name} after ${Math.round((monotonicMs() - atMs) / 1000)} s`);
      await must(hosts, active, "lbctl status; lbctl drift || true");
      await must(hosts, standby, `${cure}; lbctl resource check || true`);
      await untilReady(hosts);
    }
  });
  return `NOT READY for the ${figures.join(", the ")}`;
}

/** The pair is made of the built-in server first, as `init --yes` does, and the unit is added. */
async function later({ hosts, server }: Life): Promise<string> {
  if (!commandsOf(server.title).some((line) => line.includes("--server"))) return "does not apply";
  const { ip1, ip2 } = hosts;
  await destroy(hosts);
  await ip2.run(["sh", "-c", `${server.remove}; systemctl daemon-reload`]);
  await ip2.must(["sh", "-ec", server.install]);
  return unnoticed(FIRST, async () => {
    const first = await must(hosts, ip1, INIT);
    await must(hosts, ip2, "lbctl join -", secretOf(first));
    const [add = ""] = /lbctl init --server \S+/.exec(first.said) ?? [];
    await unnoticed(VIRTUAL_IP, async () => {
      await must(hosts, ip1, `${add} --yes`);
      await must(hosts, ip2, "lbctl init --yes");
    });
    await expectRelease("one");
  });
}

/** Both hosts are lost. The new ones have nothing but the program. */
async function restore({ hosts, server }: Life): Promise<string> {
  const { ip1, both } = hosts;
  assert.doesNotMatch((await must(hosts, ip1, `lbctl config backup ${BACKUP}`)).said, /leaves out/);
  const input = await ip1.must(["sh", "-c", `cat ${BACKUP} && rm ${BACKUP}`]);
  await reset(hosts);
  for (const machine of both) {
    await machine.run(["sh", "-c", `${server.remove}; systemctl daemon-reload`]);
    await machine.must(["sh", "-ec", server.install]);
    await machine.must(["sh", "-c", `cat >${BACKUP}`], { input: `${input}\n` });
    await must(hosts, machine, `lbctl config restore ${BACKUP} --start && rm ${BACKUP}`);
  }
  await untilReady(hosts);
  await expectRelease("one");
  return `both hosts serve ${SITE} again`;
}
