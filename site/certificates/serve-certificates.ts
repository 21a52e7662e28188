/** Serves `lbctl certificate` and the peer's steps, in turns and apart from deployments. */
import { setTimeout as sleep } from "node:timers/promises";
import type {
  CertificateReport,
  CertificateRequest,
  DeployStop,
} from "../../agent/core/deployment/index.ts";
import { withinMs } from "../../agent/shell/clock.ts";
import { fetchRevision, type Host } from "../deploy/deploy-host.ts";
import { Stopped, toStop } from "../files/stopped.ts";
import { runStep, type StepCall, type Steps } from "./certificate-steps.ts";
import { goBack, listCertificates } from "./go-back.ts";
import { leadExchange, NO_REPORT, type Parties } from "./lead-exchange.ts";
import { readSite } from "./local-certificates.ts";
import { finishInstalling } from "./parcels.ts";
import type { Exchange } from "./plan-exchange.ts";
import { changeDuties, readDuties } from "./record.ts";

const RETRY_MS = 500;
/** Tries while a deployment or the other host's certbot is in the way. */
const TRIES_MAX = 60;
const PEER_STEP_MAX_MS = 120_000;
const INSPECTION_MAX_MS = 3000;
const PASSING: readonly DeployStop["code"][] = ["busy", "changed"];

type Answer<Value> = { readonly value: Value } | { readonly stop: DeployStop };

/** Runs pieces of work one after the other. */
class Turns {
  #last: Promise<unknown> = Promise.resolve();

  take<Value>(work: () => Promise<Value>): Promise<Value> {
    const result = this.#last.then(work, work);
    this.#last = result;
    return result;
  }
}

export class CertificateService {
  readonly #host: Host;
  readonly #isDeploying: () => boolean;
  /** Steps have turns of their own, because both hosts may lead an exchange at once. */
  readonly #exchanges = new Turns();
  readonly #steps = new Turns();
  #planning = 0;

  /** Completes an installation that a crash has interrupted. */
  constructor(host: Host, isDeploying: () => boolean) {
    this.#host = host;
    this.#isDeploying = isDeploying;
    finishInstalling(host.store);
  }

  /** Keeps certificates as they are while a deployment is being planned. */
  async whilePlanning<Value>(work: () => Promise<Value>): Promise<Value> {
    await this.#exchanges.take(async () => {
      this.#planning += 1;
    });
    try {
      await this.#steps.take(async () => {});
      return await work();
    } finally {
      this.#planning -= 1;
    }
  }

  /** Does a step for the peer. A failure is part of the answer. */
  answer(call: StepCall): Promise<Answer<unknown>> {
    return this.#run(call).then(
      (value) => ({ value }),
      (error: unknown) => ({ stop: toStop(error, this.#host.node) }),
    );
  }

  #run<Step extends keyof Steps>(call: StepCall<Step>): Promise<Steps[Step][1]> {
    return this.#inTurn(() => runStep(this.#host, call));
  }

  /** Never rejects: a failure is part of the report. */
  async serve(request: CertificateRequest): Promise<CertificateReport> {
    const host = this.#host;
    try {
      if (request.shows === "list")
        return { ...NO_REPORT, listed: listCertificates(host, await readSite(host, request)) };
      if (request.rollback === undefined) return await this.#exchange(request);
      const back = await this.#patiently(() =>
        this.#inTurn(async () => goBack(host, await readSite(host, request), request)),
      );
      if (typeof back === "string") return { ...NO_REPORT, refusals: [back] };
      if (request.shows === "plan") return { ...NO_REPORT, lines: back.lines };
      return await this.#exchange({
        ...request,
        only: back.only,
        allowsOlder: true,
        isForced: true,
      });
    } catch (error) {
      const stop = toStop(error, host.node);
      return {
        ...NO_REPORT,
        failures: [explain(stop)],
        ...(PASSING.includes(stop.code) ? { isPutOff: true } : { isAborted: true }),
      };
    }
  }

  /** A peer that is away, busy or broken does not keep this host from loading a certificate. */
  async #exchange(request: Exchange): Promise<CertificateReport> {
    const { node, peer, store, link } = this.#host;
    const lead = (hasPeer: boolean) =>
      this.#patiently(() => leadExchange(this.#partiesOf(request, hasPeer), request));
    const report = await lead(true).catch(async (error: unknown) => {
      const stop = toStop(error, node);
      if (stop.node !== peer) throw error;
      const alone = await lead(false);
      if (alone.refusals.length > 0) return alone;
      if (stop.code === "peerLost")
        return {
          ...alone,
          lines: [...alone.lines, `${peer} is away, and gets the certificates when it returns.`],
        };
      const text = `${peer} has not got the certificates: ${explain(stop)}`;
      const added = PASSING.includes(stop.code) ? [] : [{ text, fix: "lbctl certificate deploy" }];
      if (request.shows === undefined)
        changeDuties(store, {
          troubles: [...readDuties(store).troubles, ...added],
          isUnfinished: true,
        });
      return { ...alone, failures: [...alone.failures, text] };
    });
    // The hosts have differed for a moment, which the next status must not show as drift.
    const changed = request.shows === undefined && report.lines.length > 0 ? [node, peer] : [];
    const asked = changed.map((one) => link.request({ kind: "inspectNow", node: one }));
    await withinMs(Promise.all(asked), INSPECTION_MAX_MS);
    return report;
  }

  #partiesOf({ resources, cause }: Exchange, hasPeer: boolean): Parties {
    const { node, peer, link } = this.#host;
    const run: Parties["run"] = async (at, step, input) => {
      const isCaller = at === node && (cause === "command" || cause === "renewal");
      const call = { ...input, resources, step, isCaller };
      if (at === node) return this.#run<typeof step>(call);
      const asked = link.call<Answer<Steps[typeof step][1]>>({ kind: "certificates", call });
      const answer = await withinMs(asked, PEER_STEP_MAX_MS);
      if (answer === null) throw new Stopped("failed", "no answer", { node: peer });
      if ("stop" in answer) throw new Stopped(answer.stop.code, "", answer.stop);
      // The peer's process drops a parcel when it has been idle for a few seconds.
      if (step === "pack") await fetchRevision(this.#host, Object(answer.value).files);
      return answer.value;
    };
    const log: Parties["log"] = (fields) =>
      link.tell({ kind: "log", event: "certificatesDeployed", fields });
    return { node, peer, hasPeer, run, log };
  }

  #inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    return this.#steps.take(async () => {
      if (this.#planning > 0 || this.#isDeploying()) throw new Stopped("busy", "a deployment");
      return work();
    });
  }

  async #patiently<Value>(work: () => Promise<Value>): Promise<Value> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#exchanges.take(work);
      } catch (error) {
        if (tries === TRIES_MAX || !PASSING.includes(toStop(error, "").code)) throw error;
      }
      await sleep(RETRY_MS);
    }
  }
}

function explain({ code, node, subject }: DeployStop): string {
  const causes: Partial<Record<DeployStop["code"], string>> = {
    busy: `${subject} is running on ${node}; try again when it has ended`,
    changed: `the files on ${node} keep changing`,
    testFailed: `the server on ${node} refuses its files: ${subject}`,
    diskFull: `the disk of ${subject || "the state folder"} on ${node} is full`,
    noOwner: `${node} has no user or group ${subject}`,
    notAllowed: `${node} may not write ${subject}`,
    badFolder: `${node} may not write to ${subject}`,
    notServer: `${node} cannot read the files of ${subject}`,
  };
  return causes[code] ?? `on ${node}: ${subject || code}`;
}
