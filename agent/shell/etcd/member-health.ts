/** What the checks have shown so far: which endpoints to use, and what to warn of. */

import { expiryWarnedFromMs } from "../../../base/index.ts";
import type { WitnessFault } from "../../core/model/index.ts";
import { type CheckResult, listFailedHosts, nameEndpoints } from "./check-members.ts";
import { type Endpoint, keyOf, type UsedCertificate } from "./connection.ts";

/** A member may be down for this long without a warning, as it is in a rolling restart. */
const DOWN_MAX_MS = 25_000;
/** Other problems have to be seen twice: a certificate and its key are replaced one at a time. */
const LASTING_MAX_MS = 3000;
/** The faults are sent to the peer, so their number is limited. */
const FAULTS_MAX = 12;

/** One check, with times of the monotonic clock. */
export interface Checked extends CheckResult {
  readonly unresolved: readonly { host: string; problem: string; sinceAt: number }[];
  readonly startedAt: number;
  readonly endedAt: number;
  /** Time of the last query that failed. */
  readonly queryFailedAt: number;
}

interface Failure {
  readonly problem: string;
  readonly sinceAt: number;
  readonly isReported: boolean;
}

export class MemberHealth {
  /** By host. */
  #failures = new Map<string, Failure>();
  /** By endpoint, from the last check that it passed. */
  #certificates = new Map<string, readonly UsedCertificate[]>();
  #working = new Set<string>();
  /** Endpoints of another store. They stay excluded until they prove to belong to this one. */
  readonly #foreign = new Set<string>();

  /** True while a failure may end, or become a warning, at any moment. */
  get hasFailures(): boolean {
    return this.#failures.size > 0;
  }

  isWorking(endpoint: Endpoint): boolean {
    return this.#working.has(keyOf(endpoint));
  }

  /** The endpoints that queries may go to, those that passed the last check first. */
  select(endpoints: readonly Endpoint[]): readonly Endpoint[] {
    return endpoints
      .filter((one) => !this.#foreign.has(keyOf(one)))
      .toSorted((a, b) => Number(this.isWorking(b)) - Number(this.isWorking(a)));
  }

  note(checked: Checked): void {
    const { results, stores } = checked;
    const working = results.filter(({ problem }) => problem === "");
    this.#working = new Set(working.map(({ endpoint }) => keyOf(endpoint)));
    this.#certificates = new Map(
      results.map(({ endpoint, problem, certificates }) => {
        const key = keyOf(endpoint);
        return [key, problem === "" ? certificates : (this.#certificates.get(key) ?? [])];
      }),
    );
    this.#noteFailures(checked);
    this.#noteStores(stores);
    // The names may lead elsewhere now, and some endpoint has to remain.
    if (this.select(results.map(({ endpoint }) => endpoint)).length === 0) this.#foreign.clear();
  }

  listFaults(endpoints: readonly Endpoint[], wallMs: number): readonly WitnessFault[] {
    const foreign = endpoints.filter((one) => this.#foreign.has(keyOf(one)));
    const used = endpoints.filter((one) => !foreign.includes(one));
    const [subject, detail] = [nameEndpoints(foreign, endpoints), nameEndpoints(used, endpoints)];
    const expiring = [...this.#certificates.values()]
      .flat()
      .filter((one) => wallMs > expiryWarnedFromMs(one) && wallMs < one.validToMs)
      .map(({ name, validToMs }) => [name, new Date(validToMs).toISOString()] as const);
    const faults: readonly WitnessFault[] = [
      ...(foreign.length === 0 ? [] : [{ kind: "stores", subject, detail } as const]),
      ...[...this.#failures]
        .filter(([, { isReported }]) => isReported)
        .map(
          ([host, { problem }]) => ({ kind: "member", subject: host, detail: problem }) as const,
        ),
      ...[...new Map(expiring)].map(([name, at]) => {
        const minute = `${at.slice(0, 10)} at ${at.slice(11, 16)} UTC`;
        return { kind: "certificate", subject: name, detail: minute } as const;
      }),
    ];
    return faults.slice(0, FAULTS_MAX);
  }

  #noteFailures(checked: Checked): void {
    const { unresolved, startedAt, endedAt, queryFailedAt } = checked;
    const found = [
      ...unresolved.map((one) => ({ ...one, isLasting: false })),
      ...listFailedHosts(checked).map(({ endpoint: { host }, problem, isLasting }) => {
        return { host, problem, isLasting, sinceAt: startedAt };
      }),
    ];
    const failures = found.map(({ host, problem, isLasting, sinceAt: seenAt }) => {
      const before = this.#failures.get(host);
      const sinceAt = before?.sinceAt ?? seenAt;
      const isOld = endedAt - sinceAt >= (isLasting ? LASTING_MAX_MS : DOWN_MAX_MS);
      // While the queries fail too, `witness-silent` says it all.
      const isNews = before !== undefined && isOld && queryFailedAt < startedAt - LASTING_MAX_MS;
      return [host, { problem, sinceAt, isReported: before?.isReported || isNews }] as const;
    });
    this.#failures = new Map(failures);
  }

  /** Both hosts choose the same store: that with the most members, or else the first one listed. */
  #noteStores(stores: CheckResult["stores"]): void {
    const [chosen] = stores
      .filter((store) => this.select(store).length > 0)
      .toSorted((a, b) => b.length - a.length);
    if (chosen === undefined) return;
    for (const endpoint of stores.flat()) {
      if (chosen.includes(endpoint)) this.#foreign.delete(keyOf(endpoint));
      else this.#foreign.add(keyOf(endpoint));
    }
  }
}
