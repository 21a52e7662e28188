/**
 * The agent's part in certificates: it pauses adopted renewals while the other host has the
 * address, reports renewals that cannot work, and has `lb-deploy` catch up on what a host has
 * missed. On a host without such duties it costs two `stat` calls in each inspection.
 */
import { join } from "node:path";
import { messageOf, shellWord } from "../../base/index.ts";
import {
  checkRenewals,
  findCertbot,
  HOOK_FILE,
  isAdopting,
  isCertbotRunning,
  listStarters,
  pauseRenewals,
  type RenewalProblem,
  readLineage,
} from "../../linux/certbot/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { stampFile } from "../../linux/host-checks/index.ts";
import { openJsonFile } from "../../linux/json-file.ts";
import { openCertificateDuties } from "../../migrations/index.ts";
import { askDeployer } from "../../proto/ask-deployer.ts";
import { type AgentState, describeDeployed } from "../core/agent/index.ts";
import {
  CERTIFICATE_DUTIES,
  type CertificateDuties,
  type CertificateReport,
  type CertificateRequest,
  DEPLOY_SOCKET,
  listCertificateServers,
  listPaused,
  NO_DUTIES,
  REVISIONS_FOLDER,
} from "../core/deployment/index.ts";
import type { ResourceNote } from "../core/model/index.ts";

/** After a change in the cluster, so that a takeover does not wait for these files. */
const AFTER_CHANGE_MS = 200;
const TICK_MS = 5000;
/** An unfinished exchange is repeated at doubling intervals, up to this one. */
const RETRY_MAX_MS = 300_000;
const QUERY_MAX_MS = 5000;
const NOTES_MAX = 5;
/** The exit status of `systemctl is-active` if none of the units runs. */
const UNIT_INACTIVE = 3;

interface KeeperPorts {
  readonly stateFolder: string;
  readonly runFolder: string;
  readonly state: () => AgentState | undefined;
}

export class RenewalKeeper {
  readonly #ports: KeeperPorts;
  #stored: { readonly stamp: string | null; readonly duties: CertificateDuties } = {
    stamp: null,
    duties: NO_DUTIES,
  };
  /** The problem with the file of the duties, if it has one. No renewal is paused then. */
  #damage: readonly RenewalProblem[] = [];
  #seen: Pick<AgentState, "localHistory" | "ring"> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #pausing: Promise<void> = Promise.resolve();
  /** The inputs of the last pause and of the last exchange. */
  #paused = "";
  #occasion = "";
  /** The last ring in which this host has exchanged with its peer. */
  #exchangedIn: AgentState["ring"] = null;
  #retry = { atMs: 0, afterMs: TICK_MS };
  #isExchanging = false;
  #isClosed = false;
  readonly #failures = { pause: "", exchange: "" };

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
  }

  /** Call it after each turn of the core. */
  noteTurn(): void {
    const state = this.#ports.state();
    if (state === undefined) return;
    const { localHistory, ring } = state;
    if (localHistory === this.#seen?.localHistory && ring === this.#seen.ring) return;
    this.#seen = { localHistory, ring };
    this.#tickIn(AFTER_CHANGE_MS);
  }

  /** The problems of this host, as notes of the first server. */
  async listNotes(resource: string): Promise<readonly ResourceNote[]> {
    const servers = this.#listServers();
    if (resource !== servers[0]?.id || !this.#hasDuties()) return [];
    if (this.#timer === undefined) this.#tickIn(AFTER_CHANGE_MS);
    const { adopted, troubles } = this.#stored.duties;
    const { pause, exchange } = this.#failures;
    const broken = [
      ...this.#damage,
      ...(await findProblems(
        adopted,
        servers.map(({ name }) => name),
      )),
      ...(pause === "" ? [] : [{ text: pause, fix: "" }]),
    ];
    const pending: CertificateDuties["troubles"] =
      exchange === "" ? troubles : [{ text: exchange, fix: "lbctl certificate deploy" }];
    return [
      ...broken.slice(0, NOTES_MAX).map((one) => ({ ...one, kind: "renewal-broken" }) as const),
      ...pending.slice(0, NOTES_MAX).map(({ text, fix, isNotice }): ResourceNote => {
        return { text, fix, kind: isNotice ? "certificate-notice" : "certificate-pending" };
      }),
    ];
  }

  /** A restart ends all pauses, because the next agent may be of a release that never would. */
  async close(isRestart: boolean): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    if (!this.#hasDuties()) return;
    await this.#pausing;
    await pauseRenewals(isRestart ? [] : this.#listPaused());
  }

  #tickIn(ms: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => this.#tick(), ms).unref();
  }

  #tick(): void {
    this.#timer = undefined;
    if (!this.#hasDuties()) return;
    this.#tickIn(TICK_MS);
    const { watched, isUnfinished, owed } = this.#stored.duties;
    const changed = Object.entries({ [HOOK_FILE]: null, ...watched }).flatMap(([path, known]) => {
      const stamp = stampFile(path);
      return stamp === known ? [] : `${path} ${stamp}`;
    });
    this.#pause(changed);
    if (this.#damage.length > 0) return;
    const servers = this.#describeServers();
    const isCalm = servers.length > 0 && servers.every((one) => one.isSettled && !one.isBusy);
    if (this.#isExchanging || !isCalm || isCertbotRunning()) return;
    const ring = this.#seen?.ring ?? null;
    const hasPeer = servers.some(({ peerIs }) => peerIs === "member");
    const isMet = hasPeer && ring !== this.#exchangedIn;
    const isOpen = isUnfinished || changed.length > 0 || (hasPeer && Object.keys(owed).length > 0);
    const isNews = isMet || (changed.length > 0 && changed.join() !== this.#occasion);
    if (isNews || (!isOpen && this.#failures.exchange === ""))
      this.#retry = { atMs: 0, afterMs: TICK_MS };
    if (!isMet && !isOpen && this.#failures.exchange === "") return;
    if (performance.now() < this.#retry.atMs) return;
    this.#occasion = changed.join();
    if (hasPeer) this.#exchangedIn = ring;
    void this.#exchange();
  }

  #pause(changed: readonly string[]): void {
    const names = this.#listPaused();
    const inputs = JSON.stringify([names, changed, this.#stored.stamp]);
    if (inputs === this.#paused && this.#failures.pause === "") return;
    this.#paused = inputs;
    this.#pausing = this.#pausing.then(async () => {
      this.#failures.pause = await pauseRenewals(names).then(() => "", messageOf);
    });
  }

  async #exchange(): Promise<void> {
    const resources = this.#listServers().map(({ id }) => id);
    const request: CertificateRequest = { kind: "certificates", resources, cause: "background" };
    this.#isExchanging = true;
    const report = await askDeployer<CertificateReport>(
      join(this.#ports.runFolder, DEPLOY_SOCKET),
      request,
    );
    this.#isExchanging = false;
    // An end of lb-deploy is reported as a malfunction.
    if (report === null || report.isPutOff) this.#exchangedIn = null;
    this.#failures.exchange = report?.isAborted
      ? `certificates were not copied: ${report.failures[0]}`
      : "";
    const { afterMs } = this.#retry;
    this.#retry = {
      atMs: performance.now() + afterMs,
      afterMs: Math.min(2 * afterMs, RETRY_MAX_MS),
    };
  }

  /** Reads the duties again if they have changed. */
  #hasDuties(): boolean {
    const path = join(this.#ports.stateFolder, REVISIONS_FOLDER, CERTIFICATE_DUTIES);
    const stamp = stampFile(path);
    if (stamp !== this.#stored.stamp) {
      const opened = openJsonFile(path, openCertificateDuties);
      // Without duties no renewal is paused, so the certificates do not expire.
      this.#stored = { stamp, duties: opened?.kind === "opened" ? opened.value : NO_DUTIES };
      const fix =
        opened?.kind === "damaged" ? `rm ${shellWord(path)} && lbctl certificate deploy` : "";
      this.#damage =
        opened === null || opened.kind === "opened" ? [] : [{ text: opened.problem, fix }];
      this.#failures.exchange = "";
    }
    const { adopted, owed, isUnfinished, troubles } = this.#stored.duties;
    const count = adopted.length + troubles.length + Object.keys(owed).length;
    return isAdopting() || isUnfinished || count + this.#damage.length > 0;
  }

  #listPaused(): readonly string[] {
    const node = this.#ports.state()?.identity.local.name ?? "";
    return listPaused(this.#stored.duties, node, this.#describeServers());
  }

  #listServers() {
    const cib = this.#ports.state()?.cib;
    return cib === undefined ? [] : listCertificateServers(cib);
  }

  #describeServers() {
    const state = this.#ports.state();
    return this.#listServers().flatMap(
      ({ id }) => (state && describeDeployed(state, id, Date.now())) ?? [],
    );
  }
}

async function findProblems(
  adopted: readonly string[],
  servers: readonly string[],
): Promise<readonly RenewalProblem[]> {
  if (adopted.length === 0) return [];
  const starters = listStarters();
  const lineages = adopted.map((name) => readLineage(name));
  const problems = checkRenewals(lineages, { servers, starters, program: findCertbot() });
  const timers = starters.flatMap(({ name }) => (name.endsWith(".timer") ? name : []));
  if (timers.length === 0 || timers.length < starters.length) return problems;
  // No file says whether an enabled timer was stopped.
  const asked = await runCommand("systemctl", ["is-active", "--quiet", ...timers], {
    timeoutMs: QUERY_MAX_MS,
  });
  if (asked.kind !== "exited" || asked.status !== UNIT_INACTIVE) return problems;
  return [...problems, { text: `${timers[0]} is stopped`, fix: `systemctl start ${timers[0]}` }];
}
