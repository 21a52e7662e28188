/** One package in the place of another on a running pair: upgrades, the way back, two at once. */
import { monotonicMs, pause } from "../../lab/clock.ts";
import { complainOfJoin, powerOff } from "./cases/all-cases.ts";
import { AFTERWARDS_MS, complain, complainOfFailures, moved, stayed } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import {
  LIMIT_MS,
  type Pair,
  type Parts,
  show,
  statusOn,
  until,
  untilAtRest,
  WAIT,
} from "./pair.ts";

const AGENT_LOG = "/var/log/lb-cluster/agent.log";

/** A package that the machines see. */
export interface PackageFile {
  readonly path: string;
  /** As `lbctl status` says it, and as the package has it: without and with the "-1". */
  readonly release: string;
}

/** `dpkg` is the way back: it resolves nothing and refuses nothing. */
export type Installer = "apt" | "dpkg";

/** What one node gets. */
export interface Replacement {
  readonly file: PackageFile;
  readonly which: keyof Parts;
  readonly how: Installer;
}

/** Where Debian's Node.js is too old, ours is among the packages. */
const OUR_NODE = "$(ls /packages/lb-cluster-node_*.deb 2>/dev/null)";

/** Installs a package as operators do; what apt says is shown when it fails. */
export function install(
  { pair, machine }: { readonly pair: Pair; readonly machine: Machine },
  { path }: PackageFile,
  how: Installer = "apt",
): Promise<string> {
  const apt = `apt-get -q -y -o Dpkg::Use-Pty=0 install ${path} ${OUR_NODE}`;
  const line = how === "apt" ? apt : `dpkg -i ${path}`;
  return show(
    pair,
    machine,
    `export DEBIAN_FRONTEND=noninteractive; ${line} >/root/apt.log 2>&1 ||
    { tail -n 30 /root/apt.log >&2; exit 1; }`,
  );
}

/** Another package on one node; the unit is ready again when dpkg has ended. */
export async function replace(pair: Pair, { file, which, how }: Replacement): Promise<Outcome> {
  const { [which]: machine, active } = await untilAtRest(pair);
  const loggedBefore = machine.read(AGENT_LOG).length;
  const at = monotonicMs();
  await install({ pair, machine }, file, how);
  const tookMs = Math.round(monotonicMs() - at);
  const joined = await complainOfJoin(machine);
  await pause(AFTERWARDS_MS);
  const outcome = await stayed(pair, { at, active, notes: [`${machine.name}: ${tookMs} ms`] });
  const runs = await releaseOf(machine);
  const isRunning = runs === file.release;
  const log = machine.read(AGENT_LOG).slice(loggedBefore);
  const warnsOfCut = how === "apt" && log.includes("open connections were cut");
  return {
    ...outcome,
    complaints: [
      ...outcome.complaints,
      ...joined,
      ...complain(!isRunning, `${machine.name} runs ${runs}, expected ${file.release}`),
      ...complain(warnsOfCut, `${machine.name} says that connections were cut`),
    ],
  };
}

/** The passive node's tool moves the service to its own node. */
export async function moveByStandby(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  await show(pair, passive, `lbctl node standby ${active.name} ${WAIT}`);
  await show(pair, passive, `lbctl node unstandby ${active.name} ${WAIT}`);
  return moved(pair, { at, active, passive });
}

/** The service goes to the newer release and back, and each node's tool changes something. */
export async function useTwoReleases(pair: Pair): Promise<Outcome> {
  const { active, passive } = await untilAtRest(pair);
  const releases = await Promise.all([active, passive].map(releaseOf));
  const there = await moveByStandby(pair, { active, passive });
  for (const machine of pair.machines) {
    await show(pair, machine, `lbctl property set drift-ignore=/etc/${machine.name} ${WAIT}`);
  }
  const back = await moveByStandby(pair, { active: passive, passive: active });
  return {
    figures: back.figures,
    notes: [`${releases.join(" and ")}; there: outage ${there.figures.outagesMs.join("+")} ms`],
    complaints: [
      ...there.complaints,
      ...back.complaints,
      ...complain(releases[0] === releases[1], `both run ${releases[0]}`),
    ],
  };
}

/** The active host, which has to run this release, loses power beside a host of another one. */
export async function crashWhileMixed(pair: Pair, release: string): Promise<Outcome> {
  const { active, passive } = await untilAtRest(pair);
  const [crashed, survivor] = await Promise.all([active, passive].map(releaseOf));
  const outcome = await powerOff(pair, { active, passive });
  return {
    ...outcome,
    notes: [`${survivor} took over from ${crashed}`],
    complaints: [
      ...outcome.complaints,
      ...complain(crashed !== release, `${active.name} ran ${crashed}, expected ${release}`),
      ...complain(crashed === survivor, `both ran ${crashed}`),
    ],
  };
}

/** A package that speaks none of the other's protocols, and `present` again after it. */
export async function tryForeign(
  pair: Pair,
  { foreign, present }: { readonly foreign: PackageFile; readonly present: PackageFile },
): Promise<Outcome> {
  const { active, passive } = await untilAtRest(pair);
  const at = monotonicMs();
  await install({ pair, machine: passive }, foreign);
  const said: string[] = [];
  for (const machine of pair.machines) {
    await until(`${machine.name} names the protocols`, LIMIT_MS, async () => {
      const { warnings } = await statusOn(machine);
      const line = warnings.find((each) => /speaks protocol/.test(each));
      if (line === undefined) return false;
      said.push(`${machine.name}: ${line}`);
      return true;
    });
    const log = await machine.must(["journalctl", "--unit", "lb-agent", "--output", "cat"]);
    if (!/speaks protocol/.test(log)) said.push(`${machine.name}: not in the log`);
  }
  const figures = pair.recorder.figures(at);
  await install({ pair, machine: passive }, present, "dpkg");
  const joined = await complainOfJoin(passive);
  const outcome = await stayed(pair, { at, active, notes: said });
  const isAdvised = said.filter((line) => line.includes(`Update lb-cluster on ${active.name}`));
  return {
    ...outcome,
    complaints: [
      ...outcome.complaints,
      ...complainOfFailures(figures),
      ...joined,
      ...complain(isAdvised.length !== 2, "not both say which of them to update"),
      ...complain(
        said.some((line) => line.endsWith("not in the log")),
        "not in both logs",
      ),
    ],
  };
}

async function releaseOf(machine: Machine): Promise<string> {
  return (await statusOn(machine)).release;
}
