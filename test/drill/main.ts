// `npm run drill`: two hosts and a client, a cluster built by lbctl, scenarios, one table.

import { stringify } from "yaml";
import { keepEvidence } from "../lab/evidence.ts";
import { type Lab, openLab, ordinaryUser, VIRTUAL_IP } from "../lab/index.ts";
import { type NetworkLab, openNetworkLab } from "../lab/networks/index.ts";
import { AddressPings, Watch } from "../lab/watch/index.ts";
import {
  buildByInit,
  buildCluster,
  describeHosts,
  groupAddresses,
  runShown,
  tokenMsOf,
} from "./cluster.ts";
import { DrillError } from "./drill-error.ts";
import { type DrillPair, LAB_PLACE, type Place } from "./drill-pair.ts";
import { cleanLabs, sayKept } from "./kept-labs.ts";
import { type RunFigures, runFault } from "./measure.ts";
import { type DrillOptions, parseOptions } from "./options.ts";
import { makePrinter, type Printer } from "./printer.ts";
import { protect } from "./protection.ts";
import {
  type DrillContext,
  type FaultScenario,
  limitFor,
  prepareRun,
  SCENARIOS,
  type Scenario,
  undoLeftovers,
} from "./scenarios/index.ts";
import { untilReady } from "./status.ts";
import { type FaultReport, renderTable, reportOf } from "./table.ts";
import { openVagrantPair } from "./vagrant/index.ts";
import { judgeRun, renderVerdict } from "./verdict.ts";

const INTERVAL_MS = 5;
const ANSWER_MAX_MS = 100;
/** Long enough for TCP to resend a SYN three times, after 1, 3 and 7 s. */
const PATIENCE_MS = 10_000;
const LEGEND =
  "waited: requests that succeeded late\n" +
  `failed: requests that got an error, a TCP reset, or no answer in ${PATIENCE_MS / 1000} s`;
const EVENTS_SHOWN_MAX = 25;
const WITHOUT_ROOT =
  "\nWithout root the agents get no priority, and a planned move may cut open connections.\n" +
  "Run the drill as root for figures to rely on.";

/** Runs the drill; the exit status is 0 when every scenario ran and the service came back. */
async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  const printer = makePrinter(options.outputFormat);
  if (options.clean !== undefined) return cleanLabs(options.clean, printer);
  // The lab removes itself when the process exits; a signal must only lead there.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => {
      process.stderr.write(`${signal}: removing the hosts\n`);
      process.exit(signal === "SIGINT" ? 130 : 143);
    });
  }
  if (options.hosts === "vagrant") {
    const { pair, place, close } = await openVagrantPair(options.sshConfig);
    try {
      return await drill({ pair, place }, options, printer);
    } finally {
      await close();
    }
  }
  if (options.network !== undefined) {
    const network = await openNetworkLab(options.network);
    const ground = { pair: network, place: LAB_PLACE, lab: network.lab, network };
    return drill(ground, options, printer).finally(() => network.close());
  }
  const lab = await openLab({ keep: options.keep, secondLink: options.secondLink });
  try {
    const status = await drill({ pair: lab, place: LAB_PLACE, lab }, options, printer);
    if (status !== 0 && process.env["LB_EVIDENCE"] !== undefined) {
      printer.say(keepEvidence(lab.collectEvidence()));
    }
    if (ordinaryUser() !== undefined) printer.say(WITHOUT_ROOT);
    if (options.keep) {
      sayKept(lab, printer);
      await lab.leave();
    }
    return status;
  } finally {
    if (!options.keep) await lab.close();
  }
}

interface Ground {
  readonly pair: DrillPair;
  readonly place: Place;
  /** Absent: the hosts are machines. */
  readonly lab?: Lab;
  readonly network?: NetworkLab;
}

async function drill(
  { pair, place, lab, network }: Ground,
  options: DrillOptions,
  printer: Printer,
): Promise<number> {
  let watch: Watch | undefined;
  let pings: AddressPings | undefined;
  let endProtection: (() => Promise<void>) | undefined;
  const reports: FaultReport[] = [];
  let cutShortBy: string | undefined;
  try {
    const { seconds, slowness, protection } = options;
    const limitMs = limitFor(slowness);
    const address = network?.layout.address ?? VIRTUAL_IP;
    await (network ? buildCluster : buildByInit)({ pair, place, options, printer, network });
    endProtection =
      lab &&
      (await protect(lab, protection, async (host) => {
        await runShown(host, "lbctl cluster start", { printer });
      }));
    if (place.kind === "machines") await undoLeftovers(pair, printer);
    await untilReady(pair, limitMs);
    await runShown(pair.hosts[0], "lbctl status", { printer });
    watch = new Watch(pair, {
      address,
      link: place.clientLink,
      intervalMs: INTERVAL_MS * slowness,
      timeoutMs: ANSWER_MAX_MS * slowness,
      patienceMs: Math.max(PATIENCE_MS, ANSWER_MAX_MS * slowness),
    });
    const tokenMs = await tokenMsOf(pair.hosts[0], options);
    const more = groupAddresses(options);
    if (more.length > 0) pings = new AddressPings(pair.client, more);
    const drains = options.form === "warm" && lab !== undefined && ordinaryUser() === undefined;
    const settings = { drains, slowness, address, tokenMs, seconds, protection, network };
    const context = { pair, place, watch, pings, printer, ...settings };
    await runScenarios(context, { options, reports });
    await printer.during("waiting until both nodes are ready", untilReady(pair, limitMs));
  } catch (error) {
    cutShortBy = error instanceof Error ? error.message : String(error);
    if (!(error instanceof DrillError)) throw error;
    process.stderr.write(`drill: ${error.message}\n${await describeHosts(pair)}\n`);
    return 1;
  } finally {
    await Promise.all([watch?.close(), pings?.close(), endProtection?.()]);
    sayResults(reports, cutShortBy, printer);
  }
  const isBad = ({ scenario, runs }: FaultReport) =>
    runs.some((run) => judgeRun(run, FAULTS.get(scenario)) !== null);
  return reports.some(isBad) ? 1 : 0;
}

const FAULTS: ReadonlyMap<string, FaultScenario> = new Map(
  Object.entries(SCENARIOS).flatMap(([name, scenario]) =>
    scenario.kind === "fault" ? [[name, scenario] as const] : [],
  ),
);

function sayResults(
  reports: readonly FaultReport[],
  cutShortBy: string | undefined,
  { say }: Printer,
): void {
  if (reports.length === 0 && cutShortBy === undefined) return;
  const titles = new Map([...FAULTS].map(([name, { title }]) => [name, title]));
  const { LC_ALL, LC_CTYPE, LANG } = process.env;
  const hasBlocks = /utf-?8/i.test(LC_ALL || LC_CTYPE || LANG || "");
  if (reports.length > 0) say(`\n${renderTable(reports, { titles, hasBlocks })}\n\n${LEGEND}`);
  say(`\n${renderVerdict(reports, FAULTS, cutShortBy)}`);
}

/** Runs the scenarios in order; what is finished is in `reports` even if a later one throws. */
async function runScenarios(
  context: DrillContext,
  { options, reports }: { readonly options: DrillOptions; readonly reports: FaultReport[] },
): Promise<void> {
  const { printer, tokenMs } = context;
  for (const name of options.scenarios) {
    const scenario = SCENARIOS[name];
    if (scenario === undefined) throw new DrillError(`no scenario ${name}`);
    const lack = lackOf(scenario, context);
    if (lack !== undefined) {
      printer.say(`\n== ${name}: not on these hosts, it ${lack}`);
      continue;
    }
    if (scenario.kind === "figure") {
      printer.say(`\n== ${name}`);
      const figures = await printer.during("measuring", scenario.measure(context));
      printer.emit({ scenario: name, token_ms: tokenMs, ...figures });
      if (scenario.isShownAlready !== true) printer.say(stringify(figures).trimEnd());
      continue;
    }
    const runs: RunFigures[] = [];
    try {
      await repeat(context, { name, scenario, times: options.runs, runs });
    } finally {
      if (runs.length > 0) {
        const report = reportOf(name, tokenMs, runs);
        reports.push(report);
        printer.emit(report);
      }
    }
  }
}

/** Why a scenario cannot be run on hosts of this kind. */
function lackOf(
  scenario: Scenario,
  { place, protection, network }: DrillContext,
): string | undefined {
  if (scenario.kind === "fault" && scenario.network && scenario.network !== network?.name) {
    return `needs --network ${scenario.network}`;
  }
  if (scenario.kind === "fault" && scenario.needsProtection && protection === "nothing") {
    return "needs --with fencing or --with witness";
  }
  const { needs } = scenario;
  return needs === undefined || needs.kind === place.kind ? undefined : needs.why;
}

interface Repetition {
  readonly name: string;
  readonly scenario: FaultScenario;
  readonly times: number;
  /** Where each run's figures go as soon as they are there. */
  readonly runs: RunFigures[];
}

async function repeat(
  context: DrillContext,
  { name, scenario, times, runs }: Repetition,
): Promise<void> {
  for (let run = 1; run <= times; run++) {
    const { printer } = context;
    printer.say(`\n== ${name}: ${scenario.title}${times === 1 ? "" : `, run ${run} of ${times}`}`);
    const parts = await printer.during("waiting until both nodes are ready", prepareRun(context));
    const watched = runFault(scenario, { context, parts });
    const figures = await printer.during("watching what the client sees", watched);
    runs.push(figures);
    if (context.slowness > 1) sayEvents(context.printer, figures);
    sayRun(context.printer, figures);
    const remark = judgeRun(figures, scenario) ?? remarkOn(figures);
    if (remark !== undefined) {
      process.stderr.write(`drill: ${name}: ${remark}\n${await describeHosts(context.pair)}\n`);
    }
    await scenario.restore(context, parts);
  }
}

/** Not as bad as a complaint, but a reader will want to know why. */
function remarkOn({ later_gaps_ms }: RunFigures): string | undefined {
  return later_gaps_ms.length > 0 ? "the service went away again for a while" : undefined;
}

/** The order is what can be relied on where times cannot. */
function sayEvents({ say }: Printer, { events }: RunFigures): void {
  for (const line of events.slice(0, EVENTS_SHOWN_MAX)) say(line);
  if (events.length > EVENTS_SHOWN_MAX) say(`... ${events.length - EVENTS_SHOWN_MAX} more`);
}

function sayRun({ say }: Printer, figures: RunFigures): void {
  for (const note of figures.notes) say(note);
  const {
    outage_ms,
    gap_ms,
    failed,
    waited = 0,
    requests,
    before,
    after,
    double_owner_ms,
  } = figures;
  say(
    `outage ${outage_ms ?? "without end"} ms (client saw ${gap_ms ?? "no end"} ms), ` +
      `${failed - waited} of ${requests} requests failed, ${waited} waited, ` +
      `${before} > ${after}, address on both hosts ${double_owner_ms} ms`,
  );
  if (figures.heal_outage_ms !== undefined) {
    const { heal_outage_ms, heal_single_owner_ms } = figures;
    say(`after the repair: outage ${heal_outage_ms} ms, one owner at +${heal_single_owner_ms} ms`);
  }
  if (figures.later_gaps_ms.length > 0)
    say(`later outages: ${figures.later_gaps_ms.join(", ")} ms`);
  const announced = figures.announced.map(({ node, at_ms }) => `${node} +${at_ms}`);
  if (figures.addresses !== undefined) {
    const { first_ms, last_ms, lost } = figures.addresses;
    const times = `first ${first_ms} ms, last ${last_ms ?? "never"} ms`;
    say(`further addresses answered: ${times}; ${lost} pings lost`);
  }
  // tcpdump insists on changing its user, and an ordinary user's lab has only one.
  const none = ordinaryUser() === undefined ? "nobody" : "not watched without root";
  say(
    `gratuitous ARP: ${announced.join(", ") || none}; ` +
      `longest pause of the test client ${figures.prober_pause_ms} ms`,
  );
}

main().then(
  (status) => process.exit(status),
  (error: unknown) => {
    const stack = error instanceof Error ? error.stack : undefined;
    const said = error instanceof DrillError ? error.message : (stack ?? error);
    process.stderr.write(`drill: ${said}\n`);
    process.exit(1);
  },
);
