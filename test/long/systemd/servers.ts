/** Each server in its distribution's unit, under the habits of an administrator. */

import { monotonicMs } from "../../lab/clock.ts";
import { type ServerName, VIRTUAL_IP } from "../../lab/guide-commands.ts";
import { knockAll } from "../../lab/pair/clients.ts";
import { askStatus } from "../../lab/pair/watch-status.ts";
import { startCommand } from "../../lab/run-command.ts";
import { tryFeatures } from "./features.ts";
import { complain, complainOfFailures } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import {
  guideCommands,
  LIMIT_MS,
  type Pair,
  show,
  statusOn,
  until,
  untilAtRest,
  untilReady,
  WAIT,
} from "./pair.ts";
import { tryTypos } from "./typos.ts";

interface Server {
  readonly server: ServerName;
  /** The name of its program, unit and file of logrotate. */
  readonly name: string;
  readonly packages: string;
  /** A log that it writes itself; HAProxy leaves that to syslog. */
  readonly log: string | null;
}

const SERVERS: readonly Server[] = [
  { server: "nginx", name: "nginx", packages: "nginx", log: "/var/log/nginx/error.log" },
  { server: "haproxy", name: "haproxy", packages: "haproxy", log: null },
  {
    server: "apache",
    name: "apache2",
    packages: "apache2 apache2-bin",
    log: "/var/log/apache2/error.log",
  },
];
const STOCK_LOG =
  "sed -i 's#^error_log [^ ]*#error_log /var/log/nginx/error.log#' /etc/nginx/nginx.conf";
const APT = "DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 install --reinstall";
/** What the two forms set besides the server. With the threshold a kill would ban the host. */
const TO_WARM =
  "lbctl resource meta virtual_ip allow-migrate=true &&" +
  " lbctl resource defaults migration-threshold=";
const TO_ORDERED =
  "lbctl resource meta virtual_ip allow-migrate= && lbctl resource defaults migration-threshold=1";

type Found = Pick<Outcome, "notes" | "complaints">;

/** Puts one server after the other on both hosts; then the pair is as before. */
export async function tryServers(pair: Pair): Promise<Outcome> {
  const at = monotonicMs();
  const found: Found[] = [];
  for (const machine of pair.machines) await machine.must(["sh", "-c", STOCK_LOG]);
  await show(pair, pair.machines[0], TO_WARM);
  for (const one of SERVERS) {
    await replaceServer(pair, guideCommands("warm", one.server));
    found.push(await tryHabits(pair, one));
    const notes = await pair.recorder.unjudged(() =>
      tryTypos(pair, { unit: one.name, ip: VIRTUAL_IP, port: 80 }),
    );
    found.push({ notes, complaints: [] });
    for (let run = 0; run < (pair.runs ?? 1); run += 1) {
      await untilAtRest(pair);
      found.push(await killServer(pair, one.name));
    }
    if (one.server === "haproxy") found.push(await startSecondServer(pair));
    if (one.server === "apache") found.push(await tryFeatures(pair));
  }
  found.push(await tryUnitResource(pair));
  await replaceServer(pair, guideCommands(pair.form));
  if (pair.form === "ordered") await show(pair, pair.machines[0], TO_ORDERED);
  await untilReady(pair);
  return {
    figures: pair.recorder.figures(at),
    notes: found.flatMap(({ notes }) => notes),
    complaints: found.flatMap(({ complaints }) => complaints),
  };
}

/** The command that `doctor` names brings servers into their units. */
export async function moveIntoUnits(pair: Pair): Promise<Outcome> {
  const { active } = await untilAtRest(pair);
  const findFix = async (): Promise<string | undefined> => {
    const { stdout } = await active.run(["lbctl", "doctor", "--here"]);
    return /\[outside-unit\][\s\S]*?fix: (.*)/.exec(stdout)?.[1];
  };
  const at = monotonicMs();
  await show(pair, active, (await findFix()) ?? "echo doctor names no command; false");
  await untilReady(pair);
  const figures = pair.recorder.figures(at);
  for (const machine of pair.machines) await show(pair, machine, "systemctl is-active apache2");
  const complaints = [
    ...complainOfFailures(figures),
    ...complain((await findFix()) !== undefined, "doctor still names the command"),
    ...(await complainOfStatus(active)),
  ];
  return { figures, notes: [], complaints };
}

async function replaceServer(pair: Pair, commands: readonly string[]): Promise<void> {
  const lines = commands.filter((line) => line.includes("webserver"));
  for (const line of [`lbctl resource delete webserver ${WAIT}`, ...lines]) {
    await pair.recorder.unjudged(() => show(pair, pair.machines[0], line));
  }
}

/** Each line is typed where the address is, and fails if it has not had its effect. */
async function tryHabits(pair: Pair, { name, packages, log }: Server): Promise<Found> {
  const main = `/proc/$(systemctl show -P MainPID ${name})`;
  const rotate = `logrotate -f /etc/logrotate.d/${name}`;
  const waitFor = (test: string) =>
    `for i in $(seq 600); do ${test} && exit; sleep 0.1; done; false`;
  const isReopened = waitFor(`ls -l ${main}/fd | grep -q '${log}$'`);
  const isNew = waitFor(`[ ${main}/exe -ef /usr/sbin/${name} ]`);
  let { active } = await untilAtRest(pair);
  const type = async (lines: readonly string[]): Promise<void> => {
    for (const line of lines) {
      await show(pair, active, line);
      active = await untilBack(pair);
    }
  };
  const at = monotonicMs();
  await type([
    `old=${main}; systemctl restart ${name} && [ ${main} != $old ]`,
    `${APT} ${packages} >/dev/null && { ${isNew}; }`,
    ...(name === "apache2" ? [`systemctl stop ${name}`] : []),
    // As needrestart does after an update of a library that both use.
    `systemctl restart ${[name, "lb-agent"].toSorted().join(" ")}`,
  ]);
  await Promise.all(pair.machines.map((one) => show(pair, one, `systemctl restart ${name}`)));
  active = await untilBack(pair);
  const restarts = pair.recorder.figures(at);
  const reloadAt = monotonicMs();
  await type([
    log === null ? rotate : `echo x >>${log} && ${rotate} && { ${isReopened}; }`,
    `systemctl reload ${name} && lbctl resource reload webserver`,
  ]);
  await pair.recorder.untilServed(1000, LIMIT_MS);
  const reloads = pair.recorder.figures(reloadAt);
  // After a reload httpd starts its workers at its next look, which comes once a second.
  const late = name === "apache2" ? reloads.late : 0;
  const failed = restarts.failed + reloads.failed - late;
  const requests = restarts.requests + reloads.requests;
  const events = await active.must(["lbctl", "timeline"]);
  const complaints = [
    ...complain(
      failed > 0,
      `${restarts.failed} + ${reloads.failed} requests failed,` +
        ` ${restarts.late} + ${reloads.late} of them for lack of an answer in time`,
    ),
    ...complain(!events.includes(`${name}.service`), "the timeline has no restart"),
    ...(await complainOfStatus(active)),
  ];
  return {
    notes: [`${name}: ${failed} of ${requests} requests failed, ${late} were slow in a reload`],
    complaints: complaints.map((text) => `${name}: ${text}`),
  };
}

/** Waits until no host is aside any more; gives the one that has the address. */
async function untilBack({ machines }: Pair): Promise<Machine> {
  let active: Machine | undefined;
  await until("no host is aside", LIMIT_MS, async () => {
    const { findings = [], resources = [] } = (await askStatus(machines[0])).value ?? {};
    const nodes = resources.find(({ id }) => id === "virtual_ip")?.nodes ?? [];
    active = machines.find(({ name }) => name === nodes.join());
    return active !== undefined && findings.every(({ code }) => code !== "stepped-aside");
  });
  return active ?? machines[0];
}

async function complainOfStatus(machine: Machine): Promise<readonly string[]> {
  await machine.run(["lbctl", "resource", "check"]);
  const { findings, failcounts } = await statusOn(machine);
  return [
    ...findings.filter(({ affects }) => affects !== "nothing").map(({ text }) => text),
    ...complain(failcounts.length > 0, "a failure was counted"),
  ];
}

async function killServer(pair: Pair, name: string): Promise<Found> {
  const active = await untilBack(pair);
  const before = await idsOf(active, name);
  const at = monotonicMs();
  const client = {
    spawn: (program: string, words: readonly string[] = []) =>
      startCommand([program, ...words], {}),
  };
  const { refused, made, longestMs } = await knockAll({ client }, [VIRTUAL_IP], async () => {
    // One of them may have been a test of the files, or an old worker, and have ended by itself.
    await show(pair, active, `kill -9 ${before.join(" ")} || true`);
    await until(`${name} runs again`, LIMIT_MS, async () => {
      const now = await idsOf(active, name);
      return now.length > 0 && now.every((id) => !before.includes(id));
    });
    await pair.recorder.untilServed(1000, LIMIT_MS);
  });
  const { outagesMs } = pair.recorder.figures(at);
  const isInUnit = (await active.run(["systemctl", "is-active", name])).status === 0;
  return {
    notes: [
      `${name}: outage of a kill ${outagesMs.join("+")} ms`,
      `${name}: ${refused} connections refused, ${made} made, longest wait ${longestMs} ms`,
    ],
    complaints: [
      ...complain((await untilBack(pair)) !== active, `${name}: moved when it was killed`),
      ...complain(!isInUnit, `${name}: not in its unit after a kill`),
    ],
  };
}

async function startSecondServer(pair: Pair): Promise<Found> {
  const [machine] = pair.machines;
  const start = "haproxy -D -f /etc/haproxy/haproxy.cfg -p /run/second.pid";
  await show(pair, machine, `${start}; lbctl resource check || true`);
  const { readiness } = await statusOn(machine);
  const found = readiness
    .flatMap((one) => one.findings)
    .find((one) => one.code === "second-server");
  const pid = await machine.must(["cat", "/run/second.pid"]);
  await show(pair, machine, `kill ${pid}`);
  return {
    notes: [],
    complaints: complain(found?.fix !== `kill ${pid}`, "second server not named"),
  };
}

/** `systemd:apache2` has the checks and the handover of the agent for httpd. */
async function tryUnitResource(pair: Pair): Promise<Found> {
  const asUnit = (line: string) =>
    line.replace(/ocf:heartbeat:apache.* op /, "systemd:apache2 op ");
  await replaceServer(pair, guideCommands("warm").map(asUnit));
  const { active } = await untilAtRest(pair);
  const at = monotonicMs();
  await show(pair, active, "systemctl restart apache2");
  await untilBack(pair);
  const complaints = complainOfFailures(pair.recorder.figures(at));
  const typo = "/etc/apache2/conf-enabled/typo.conf";
  await show(pair, active, `echo Bogus on >${typo}; lbctl resource check; rm ${typo}`);
  const { readiness } = await statusOn(active);
  const isNamed = readiness.some(({ findings }) =>
    findings.some(({ text }) => text.includes(typo)),
  );
  return { notes: [], complaints: [...complaints, ...complain(!isNamed, `${typo}: not named`)] };
}

async function idsOf(machine: Machine, process: string): Promise<readonly string[]> {
  const { stdout } = await machine.run(["pgrep", "-x", process]);
  return stdout.split("\n").filter((line) => line !== "");
}
