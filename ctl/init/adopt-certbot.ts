/** The parts of `init`, `join` and removal that concern certbot. */
import { existsSync, realpathSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { isWithin, visibleLine } from "../../base/index.ts";
import {
  CERTBOT_FOLDER,
  checkRenewals,
  explainNotAdopted,
  findCertbot,
  findIdleTimer,
  HOOK_FILE,
  HOOK_TEXT,
  installCommand,
  isAdopting,
  type Lineage,
  listHookScripts,
  listLineages,
  listMissingPlugins,
  listStarters,
  openLineageFinder,
  pauseRenewals,
  renewalFileOf,
} from "../../linux/certbot/index.ts";
import { describeCertificate, readCertificates, readText } from "../../linux/host-checks/index.ts";
import { listSharedMounts } from "../../site/inventory/shared-mounts.ts";
import { askCertificates } from "../commands/certificate-commands.ts";
import type { Paths } from "../paths.ts";
import type { Session } from "../session.ts";
import { type NamedServer, readServer } from "./look-at-servers.ts";
import { command, type InitStep, type Note, writeFile } from "./plan-steps.ts";
import type { RenewalNeeds } from "./recipe.ts";

const SHOWN_MAX = 3;
const PAGE = "docs/recipes/certbot.md";
/** EPEL's timer takes further hooks from this file. */
const TIMER_SETTINGS = "/etc/sysconfig/certbot";
const ADOPT = "adopt certbot, so that the host with the address renews for both";

interface RenewalPlan {
  readonly steps: readonly InitStep[];
  readonly notes: readonly Note[];
}

/** The plan of `init`. `needs` is for the join secret, and absent if nothing is adopted. */
export async function planCertbot(
  servers: readonly NamedServer[],
  paths: Paths,
): Promise<RenewalPlan & { readonly needs?: RenewalNeeds }> {
  const used = await listUsed(servers, paths);
  if (used.length === 0) return { steps: [], notes: [] };
  const host = {
    servers: servers.map(({ name }) => name),
    starters: listStarters(),
    program: findCertbot(),
  };
  const ofHost = explainHost(host.program);
  const judged = used.map((one) => ({ ...one, reason: ofHost || explainNotAdopted(one, host) }));
  const adopted = judged.filter(({ reason }) => reason === "");
  const left = judged
    .filter(({ reason }) => reason !== "")
    .map(({ name, reason }) => `${name} (${reason})`);
  const text = `not adopted, so only this host renews: ${shorten(left).join(", ")}`;
  const notes = left.length === 0 ? [] : [{ text: `${text}; see ${PAGE}`, command: "" }];
  if (adopted.length === 0) return { steps: [], notes };
  const needs = {
    certificates: [...shorten(adopted.map(describeLineage)), ...describeHooks(adopted)],
    plugins: [...new Set(adopted.flatMap(({ plugins }) => plugins))],
    ownStarters: host.starters.flatMap(({ name, isPackaged }) => (isPackaged ? [] : name)),
  };
  const run = [
    command("mkdir", "-p", dirname(HOOK_FILE)),
    writeFile(HOOK_FILE, HOOK_TEXT),
    command("chmod", "755", HOOK_FILE),
  ];
  const problems = checkRenewals(adopted, host).map((one) => ({
    text: one.text,
    command: one.fix,
  }));
  const steps = isAdopting() ? [] : [{ text: `${ADOPT}:`, run }, ...showCertificates(needs)];
  return { steps, notes: [...notes, ...problems], needs };
}

/** The plan of `join`. `files` are those that the first host may replace. */
export function planJoinedCertbot(
  needs: RenewalNeeds | undefined,
  first: string,
): RenewalPlan & { readonly files: readonly string[] } {
  if (needs === undefined) return { steps: [], notes: [], files: [] };
  const program = findCertbot();
  const plugins = program === null ? needs.plugins : listMissingPlugins(program, needs.plugins);
  const lacking = program === null ? "certbot" : `certbot's plugin ${plugins.join(", ")}`;
  const text = `this host lacks ${lacking}, so only ${first} can renew certificates`;
  const missing = program === null || plugins.length > 0;
  const starters = listStarters();
  const timer = starters.length === 0 ? findIdleTimer() : undefined;
  const copying = { text: `${ADOPT}; copy account and hooks:`, run: [] };
  const uncopied = needs.ownStarters.filter((name) => starters.every((one) => one.name !== name));
  return {
    steps: [...(isAdopting() ? [] : [copying, ...showCertificates(needs)]), ...planTimer(timer)],
    notes: [
      ...(missing ? [{ text, command: installCommand(plugins) }] : []),
      ...[...new Set(uncopied)].map((name) => ({
        text: `${name} starts certbot on ${first}, and is not copied; set it up here too`,
        command: "",
      })),
    ],
    files: ["accounts", "archive", "live", "cli.ini"].map((name) => join(CERTBOT_FOLDER, name)),
  };
}

/** Gives the peer the state of an adopted certbot. After a failure the agent tries again. */
export async function shareCertbot(session: Session): Promise<void> {
  if (!isAdopting()) return;
  const { failures } = await askCertificates(session, { cause: "adoption" });
  for (const line of failures) session.terminal.err(`Warning: ${visibleLine(line)}`);
}

/** Lets certbot renew everything again. A later start of the agent takes it over again. */
export function resumeCertbot(): Promise<void> {
  return pauseRenewals([]);
}

/** Ends the adoption for good. Call it after the files of a join were taken off the host. */
export async function returnCertbot(): Promise<void> {
  await resumeCertbot();
  if (!isAdopting()) return;
  // certbot fails at each run for settings whose certificate is gone.
  for (const { name } of listLineages().filter(({ live }) => !existsSync(live)))
    renameSync(renewalFileOf(name), `${renewalFileOf(name)}.disabled`);
  rmSync(HOOK_FILE);
}

/** The line of `cluster destroy --plan`. */
export function describeReturn(): readonly string[] {
  return isAdopting() ? [`let certbot renew by itself again, and remove ${HOOK_FILE}`] : [];
}

async function listUsed(
  servers: readonly NamedServer[],
  paths: Paths,
): Promise<readonly Lineage[]> {
  const lineages = listLineages();
  if (lineages.length === 0) return [];
  const find = openLineageFinder(lineages);
  const found = await Promise.all(servers.map((one) => readServer(one, paths)));
  return [...new Set(found.flatMap(({ named }) => named).flatMap((path) => find(path) ?? []))];
}

function explainHost(program: string | null): string {
  if (program === null) return "the program certbot was not found";
  const isShared = listSharedMounts().some((one) => isWithin(realpathSync(CERTBOT_FOLDER), one));
  return isShared ? `${CERTBOT_FOLDER} is on shared storage` : "";
}

/** Removal leaves the timer on, because this may be the host that keeps the site. */
function planTimer(timer: string | undefined): readonly InitStep[] {
  if (timer === undefined) return [];
  return [
    { text: `enable and start ${timer}`, run: [command("systemctl", "enable", "--now", timer)] },
  ];
}

function showCertificates({ certificates }: RenewalNeeds): readonly InitStep[] {
  return certificates.map((line) => ({ text: `  ${line}`, run: [] }));
}

function describeLineage({ name, live }: Lineage): string {
  const read = readCertificates(join(live, "fullchain.pem"));
  return read.kind === "read" ? describeCertificate(read.facts) : name;
}

/** A hook may read files that no setting names, so the plan says how far the copy goes. */
function describeHooks(lineages: readonly Lineage[]): readonly string[] {
  const scripts = lineages.flatMap(listHookScripts).filter((path) => path !== HOOK_FILE);
  const paths = [...new Set(scripts.map((path) => realpathSync(path)))];
  const hasTimerHooks = /^\w+=["']?[^\s"']/m.test(readText(TIMER_SETTINGS));
  return [
    ...paths.map((path) => `copied with the hooks: ${path}`),
    ...(paths.length > 0
      ? ["other files that hooks read are not followed; copy them by hand"]
      : []),
    ...(hasTimerHooks ? [`not copied: ${TIMER_SETTINGS}; set it up on both hosts`] : []),
  ];
}

function shorten(lines: readonly string[]): readonly string[] {
  const more = lines.length - SHOWN_MAX;
  return more > 0 ? [...lines.slice(0, SHOWN_MAX), `and ${more} more`] : lines;
}
