/** Drives the machine of a deployment: takes clients and calls of the peer, performs effects. */

import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import {
  blamesEdit,
  type CertificateRequest,
  type DeployEffect,
  type DeployEvent,
  type Deployer,
  type Deployment,
  type DeployNews,
  type DeployRequest,
  type DeployStop,
  type EditFate,
  hasReached,
  type LeftPath,
  listSteps,
  listStepsAlone,
  stepDeployment,
} from "../../agent/core/deployment/index.ts";
import { withinMs } from "../../agent/shell/clock.ts";
import { SHORT_COMMIT_LENGTH } from "../../base/index.ts";
import { CertificateService } from "../certificates/serve-certificates.ts";
import { Stopped, toStop } from "../files/stopped.ts";
import { AgentLink } from "./agent-link.ts";
import { noteAttempt } from "./attempt-mark.ts";
import { DEPLOY_CALL_CHECKS } from "./call-shapes.ts";
import { compareSites, hasStaticSites } from "./compare-sites.ts";
import {
  ask,
  fetchObjects,
  type Host,
  type PeerCall,
  type Plan,
  readPlan,
  serverOf,
} from "./deploy-host.ts";
import { noteRefused, serveDraft } from "./drafts.ts";
import { commit, load, prepare, put, type StepContext, undo, until } from "./host-steps.ts";
import { Leader } from "./leader-steps.ts";
import { openServer } from "./local-server.ts";
import { isRunningAlready, listOwnChanges, makePlan } from "./make-plan.ts";
import { findNewerWork, IDLE_MS, refuseDeployments } from "./refuse-deployments.ts";

const RETRY_MS = 5000;
const POLL_MS = 100;
/** Longest time for which the standby keeps a revision about which a person is asked. */
const DOUBT_MAX_MS = 300_000;
/** Longest wait for the cluster to settle before a plan is made. */
const SETTLE_MAX_MS = 20_000;
/** Longest wait at the end for the hosts to be compared again. */
const INSPECTION_MAX_MS = 10_000;

type LinkedHost = Omit<Host, "link"> & { readonly link: AgentLink<PeerCall> };

interface Client {
  readonly tell: (news: DeployNews) => void;
  readonly agrees: (news: DeployNews) => Promise<boolean>;
  readonly socket: Socket;
}

/** Serves until the agent ends this process. */
export function serveDeployments(given: Omit<Host, "link" | "openServer">): void {
  const link = new AgentLink<PeerCall>(given, DEPLOY_CALL_CHECKS);
  const problem = findNewerWork(given.store);
  if (problem === null) new DeploymentDriver({ ...given, openServer, link }).begin();
  else refuseDeployments(link, { code: "failed", node: given.node, subject: problem });
}

/** An undo leaves the leader's files outside the configuration, although they may be the cause. */
function describeLeftCode({ code = [], revision, hosts }: Plan, stop: DeployStop) {
  const paths = code.flatMap(({ path, how }) => (how === "added" ? [] : path));
  const isLeft = paths.length > 0 && revision.restores === 0 && revision.replaces !== 0;
  return isLeft && blamesEdit(stop, hosts[0].node)
    ? { code: { paths, revision: revision.replaces } }
    : {};
}

class DeploymentDriver {
  readonly #host: LinkedHost;
  readonly #certificates: CertificateService;
  #state: Deployer;
  /** The client of the deployment that this host leads, if it is still there. */
  #led: { readonly client: Client; readonly leader: Leader } | null = null;
  #written = "";
  /** Each step needs the plan, which is long for many sites. */
  #lastPlan: { readonly digest: string; readonly plan: Plan } | undefined;
  /** Why the step under way has to be repeated, on either host. */
  #obstacle: DeployStop | null = null;
  /** Clients and calls that are being served. */
  #open = 0;

  constructor(host: LinkedHost) {
    const { node, peer } = host;
    this.#host = host;
    this.#certificates = new CertificateService(host, () => this.#state.deployment !== null);
    this.#state = { node, peer, hasPeer: false, deployment: null, isWorking: false, pending: null };
  }

  begin(): void {
    const { link, store, node } = this.#host;
    link.listen({
      onClient: (socket) => void this.#counted(this.#serve(socket)),
      onPeer: (kind) => this.#post({ kind }),
      onCall: (call) =>
        this.#counted(this.#answer(call)).then(
          (value) => ({ value, stop: null }),
          (error: unknown) => ({ stop: toStop(error, node) }),
        ),
      onEnd: () => {
        try {
          store.sweep();
        } catch (error) {
          // The agent reports this line. Nothing is removed while a list cannot be read.
          process.stderr.write(`${toStop(error, node).subject}\n`);
        }
        process.exit(0);
      },
    });
    const deployment = store.readOpen();
    this.#written = JSON.stringify(deployment);
    if (deployment !== null) this.#post({ kind: "found", ...this.#withOutcome(deployment) });
    if (this.#state.deployment?.stop == null) link.tell({ kind: "filesWhole" });
    let seen = -1;
    setInterval(() => {
      const isIdle = this.#open === 0 && this.#state.deployment === null && seen === link.seen;
      if (isIdle) link.tell({ kind: "idle", seen });
      seen = link.seen;
    }, IDLE_MS);
  }

  #counted<Value>(work: Promise<Value>): Promise<Value> {
    this.#open += 1;
    return work.finally(() => {
      this.#open -= 1;
    });
  }

  async #serve(socket: Socket): Promise<void> {
    const host = this.#host;
    // An error closes the socket, which cancels the deployment.
    socket.on("error", () => {});
    const reader = createInterface({ input: socket }).on("error", () => {});
    const lines = reader[Symbol.asyncIterator]();
    const read = async (): Promise<string> => (await lines.next().catch(() => null))?.value ?? "";
    const tell = (news: DeployNews): void => void socket.write(`${JSON.stringify(news)}\n`);
    const agrees = async (news: DeployNews): Promise<boolean> => {
      tell(news);
      return (await read()) === "true";
    };
    const refuseSecond = (): void => {
      if (this.#state.deployment !== null) throw new Stopped("busy");
    };
    try {
      const request: DeployRequest | CertificateRequest = JSON.parse(await read());
      host.store.forget();
      if (request.kind === "certificates")
        return void socket.end(`${JSON.stringify(await this.#certificates.serve(request))}\n`);
      await serverOf(host, request.resource);
      const { resource } = (await host.link.describe(request.resource)).order;
      if (request.compares !== undefined) {
        refuseSecond();
        const onRecorded = () => this.#inspectAgain(true);
        const compared = await compareSites(host, { ...request, resource }, onRecorded);
        tell({ kind: "compared", ...compared });
      } else if (request.kind === "list")
        tell({ kind: "list", resource, list: host.store.readList(resource) });
      else if (request.kind !== "deploy") {
        refuseSecond();
        const news = await serveDraft(host, request);
        if (request.kind !== "drafts") await this.#inspectAgain(true);
        tell(news);
      } else {
        if (request.revision === null && !request.isPlanOnly) noteAttempt(host, resource);
        if (this.#obstacle !== null) tell({ kind: "retrying", stop: this.#obstacle });
        refuseSecond();
        // A server that is still starting could be neither asked nor reloaded.
        await until({ host, plan: request }, (now) => now.isSettled && !now.isBusy, SETTLE_MAX_MS);
        const made = await this.#certificates.whilePlanning(() => makePlan(host, request));
        for (const stop of made.kind === "plan" ? made.objections : [])
          tell({ kind: "overruled", stop });
        if (made.kind === "same") tell(made);
        else if (made.shown.newRoots) tell({ kind: "plan", plan: made.shown });
        else if (await agrees({ kind: "plan", plan: made.shown })) {
          refuseSecond();
          reader.on("line", (line) => line === "cancel" && this.#cancel(socket));
          return this.#lead(made.plan, { tell, agrees, socket });
        }
      }
    } catch (error) {
      const stop = toStop(error, host.node);
      if (blamesEdit(stop, host.node)) await this.#inspectAgain(true);
      tell({ kind: "stopped", stop, revision: 0, edit: "none" });
    }
    socket.end();
  }

  #cancel(socket: Socket): void {
    if (this.#led?.client.socket === socket) this.#post({ kind: "cancelled" });
  }

  #lead(plan: Plan, client: Client): void {
    const { node, store } = this.#host;
    const steps = plan.wish.isAlone
      ? listStepsAlone(this.#state)
      : listSteps(this.#state, plan.first, plan.sparesLeader);
    const ahead = steps.filter(
      ({ work }) => !isRunningAlready(plan) || !["put", "load", "compare"].includes(work),
    );
    const { id } = plan.revision;
    const deployment = {
      id,
      leader: node,
      plan: store.write(plan),
      ahead,
      reached: [],
      stop: null,
    };
    const leader = new Leader(this.#host, {
      agrees: async (pages, areRemoved) => {
        const asked = client.agrees({ kind: "doubt", pages, areRemoved });
        for (
          let waitedMs = 0;
          waitedMs < DOUBT_MAX_MS && !this.#state.pending;
          waitedMs += POLL_MS
        ) {
          const answer = await withinMs(asked, POLL_MS);
          if (typeof answer === "boolean") return answer;
        }
        return false;
      },
      overrule: (stop) => client.tell({ kind: "overruled", stop }),
      isGone: () => this.#state.pending !== null,
    });
    this.#led = { client, leader };
    client.socket.once("close", () => this.#cancel(client.socket));
    this.#post({ kind: "begun", deployment });
  }

  async #answer(call: PeerCall): Promise<unknown> {
    const { deployment } = this.#state;
    if (call.kind === "order")
      return this.#post({ kind: "ordered", ...this.#withOutcome(call.deployment) });
    if (call.kind === "certificates") return this.#certificates.answer(Object(call.call));
    if (call.kind === "answer") return this.#post({ kind: "answered", answer: call.answer });
    if (call.kind === "retrying" && deployment !== null) this.#obstacle = call.stop;
    if (call.kind === "note" || call.kind === "retrying") return this.#led?.client.tell(call);
    if (call.kind === "list" && deployment !== null) throw new Stopped("busy");
    return ask(this.#host, this.#host.node, call);
  }

  #withOutcome(deployment: Deployment) {
    const { store } = this.#host;
    const all = store.listResources().flatMap((resource) => store.readList(resource).revisions);
    const isCommitted = all.some(({ id, state }) => id === deployment.id && state === "deployed");
    return { deployment, isCommitted };
  }

  #post(event: DeployEvent): void {
    const { state, effects } = stepDeployment(this.#state, event);
    this.#state = state;
    for (const effect of effects) void this.#counted(this.#perform(effect));
  }

  async #perform(effect: DeployEffect): Promise<void> {
    if (effect.kind === "answer") return this.#tellPeer(effect);
    const { kind, deployment } = effect;
    if (kind === "close") return this.#close(deployment);
    if (kind === "retry") await sleep(RETRY_MS);
    let stop: DeployStop | null = null;
    let left: readonly LeftPath[] | undefined;
    try {
      this.#writeDown(deployment);
      if (kind === "order") return this.#tellPeer({ kind, deployment });
      left = await this.#work(deployment);
    } catch (error) {
      stop = toStop(error, this.#host.node);
      if (kind === "retry") {
        this.#obstacle = stop;
        this.#tellOperator(deployment, { kind: "retrying", stop });
      }
    }
    const [{ work, node } = { work: "undo", node: "" } as const] = deployment.ahead;
    const answer = { id: deployment.id, work, node, stop };
    this.#post(kind === "order" ? { kind: "answered", answer } : { kind: "worked", stop, left });
  }

  #writeDown(deployment: Deployment): void {
    const text = JSON.stringify(deployment);
    try {
      if (text !== this.#written) this.#host.store.writeOpen(deployment);
      this.#written = text;
    } catch (error) {
      // An undo must work on a full disk. After a crash, the older record leads to an undo too.
      if (deployment.stop === null) throw error;
    }
  }

  async #work(deployment: Deployment): Promise<readonly LeftPath[] | undefined> {
    const host = this.#host;
    const [{ work, node } = { work: "undo", node: "" } as const] = deployment.ahead;
    if (work === "prepare") await fetchObjects(host, [deployment.plan]);
    // A follower may be interrupted before it has the plan, and so before it has changed anything.
    if (!host.store.has(deployment.plan)) return undefined;
    const plan = this.#readPlan(deployment);
    const note: StepContext["note"] = (code, value = "", at = host.node) =>
      this.#tellOperator(deployment, { kind: "note", note: { code, node: at, value: `${value}` } });
    const context: StepContext = { host, plan, deployment, note };
    if (work === "leave" && node === plan.first && deployment.stop === null) {
      this.#log("deploymentBegun", plan, null);
      if (!plan.wish.isAlone) note("sent", "", host.peer);
    }
    if (work === "put") return put(context);
    if (work === "leave" || work === "compare") await this.#led?.leader[work](context, node);
    else await { prepare, load, commit, undo }[work](context);
    return undefined;
  }

  #readPlan({ plan: digest }: Deployment): Plan {
    if (this.#lastPlan?.digest !== digest)
      this.#lastPlan = { digest, plan: readPlan(this.#host.store, digest) };
    return this.#lastPlan.plan;
  }

  async #close(deployment: Deployment): Promise<void> {
    const { store, node } = this.#host;
    const led = this.#led;
    this.#led = null;
    this.#obstacle = null;
    store.writeOpen(null);
    this.#host.link.tell({ kind: "filesWhole" });
    if (deployment.leader !== node) return;
    const { stop } = deployment;
    const plan = this.#readPlan(deployment);
    const hasBegun = hasReached(deployment, "leave", plan.first);
    if (hasBegun) this.#log("deploymentEnded", plan, stop);
    await led?.leader.release();
    const edit = stop === null ? "none" : this.#settleEdit(plan, stop);
    await this.#inspectAgain(edit !== "none");
    const revision = hasBegun ? plan.revision.number : 0;
    led?.client.tell(
      stop === null
        ? {
            kind: "done",
            revision,
            unseen: led.leader.unseen,
            hasStaticSites: hasStaticSites(plan),
            ...(plan.isOnlyReloaded && { isOnlyReloaded: true }),
          }
        : { kind: "stopped", stop, revision, edit, ...describeLeftCode(plan, stop) },
    );
    led?.client.socket.end();
  }

  /** Finds out what the undo has done with this host's edit, and notes one that is left and bad. */
  #settleEdit(plan: Plan, stop: DeployStop): EditFate {
    const { resource, revision } = plan;
    const { takenBack } = this.#host.store.readDrafts(resource);
    if (takenBack.some((one) => one.revision === revision.number)) return "takenBack";
    if (revision.restores !== 0 || plan.handedIn) return "none";
    noteRefused(this.#host, resource, stop, listOwnChanges(this.#host, plan));
    // A first copy is of files that this host's server runs already.
    return plan.sparesLeader ? "none" : "inPlace";
  }

  /**
   * The hosts have differed for a moment, which nobody should take for drift afterwards. `isNews`:
   * the next status has to show what this deployment has left.
   */
  async #inspectAgain(isNews: boolean): Promise<void> {
    const { link, node, peer } = this.#host;
    const asked = Promise.all(
      [node, peer].map((one) => link.request({ kind: "inspectNow", node: one })),
    );
    for (let waitedMs = 0; waitedMs < INSPECTION_MAX_MS; waitedMs += POLL_MS) {
      const reply = await link.request({ kind: "getStatus" });
      if (reply.kind !== "status") return;
      const { drift, findings } = reply.status;
      const hasNote = findings.some(({ code }) => code.startsWith("edit-"));
      if (drift.differenceCount === 0 && !hasNote && !isNews) return;
      if ((await withinMs(asked, POLL_MS)) !== null) return;
    }
  }

  #tellOperator({ leader }: Deployment, news: DeployNews & PeerCall): void {
    if (leader === this.#host.node) this.#led?.client.tell(news);
    else this.#tellPeer(news);
  }

  /** The machine hears of a lost peer by itself. Any other failure is that of the step. */
  #tellPeer(call: PeerCall): void {
    this.#host.link.call(call).catch((error: unknown) => {
      const stop = toStop(error, this.#host.peer);
      const [step] = call.kind === "order" && stop.code !== "peerLost" ? call.deployment.ahead : [];
      if (call.kind !== "order" || step === undefined || step.work === "commit") return;
      this.#post({ kind: "answered", answer: { id: call.deployment.id, ...step, stop } });
    });
  }

  /** Events name no file and quote no server: the journal goes into reports. */
  #log(event: "deploymentBegun" | "deploymentEnded", plan: Plan, stop: DeployStop | null): void {
    const { number: revision, changeCount: files, restores, by, commit } = plan.revision;
    const end = stop === null ? {} : { stop: stop.code, node: stop.node };
    const origin = commit && {
      ...{ commit: commit.id.slice(0, SHORT_COMMIT_LENGTH), subject: commit.subject },
      hasUncommittedChanges: String(commit.hasUncommittedChanges),
    };
    const fields = { resource: plan.resource, revision, files, restores, by, ...origin, ...end };
    this.#host.link.tell({ kind: "log", event, fields });
  }
}
