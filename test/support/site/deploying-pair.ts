/**
 * Two hosts that deploy to each other, in one process. Plan, steps, writer, records and comparison
 * are real. The agent and the server are mocks: no server runs, and its test fails on request.
 */
import assert from "node:assert/strict";
import { statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  type DeployEvent,
  type Deployer,
  type DeployRequest,
  type DeployStop,
  isUnmetNote,
  type LeftAlone,
  listSteps,
  listStepsAlone,
  type ShownPlan,
  type StepNote,
  stepDeployment,
} from "../../../agent/core/deployment/index.ts";
import { DEPLOY_CALL_CHECKS } from "../../../site/deploy/call-shapes.ts";
import {
  ask,
  fetchObjects,
  type Host,
  type Plan,
  readPlan,
} from "../../../site/deploy/deploy-host.ts";
import { commit, prepare, put, undo } from "../../../site/deploy/host-steps.ts";
import { listOwnChanges, makePlan } from "../../../site/deploy/make-plan.ts";
import { checkRestore, restoreRevisions } from "../../../site/deploy/restore-revisions.ts";
import { saveRevisions } from "../../../site/deploy/saved-revisions.ts";
import { readScope } from "../../../site/deploy/site-scope.ts";
import { surveyInPlace } from "../../../site/deploy/staged-survey.ts";
import { putFiles } from "../../../site/files/put-files.ts";
import { RevisionStore } from "../../../site/files/revision-store.ts";
import { Stopped, toStop } from "../../../site/files/stopped.ts";
import type { SiteSource } from "../../../site/inventory/index.ts";
import type { ContentLayout } from "../../../site/plan/content-layout.ts";
import { type Host as Node, SitePair } from "./site-pair.ts";

const RESOURCE = "web";
const REQUEST: DeployRequest = {
  ...{ kind: "deploy", resource: RESOURCE, revision: null, checks: [], drainMs: 0 },
  ...{ isForced: false, by: "test" },
};

export interface Command extends Partial<DeployRequest> {
  /** Runs while the operator is asked. */
  readonly meanwhile?: () => void;
  /** Runs after both hosts have prepared, before a file is written. */
  readonly beforePut?: () => void;
  /** The host on which a page breaks after the reload. */
  readonly breaksOn?: Node;
  /** Gives the plan another form before it is stored. */
  readonly storesPlanAs?: (plan: Plan) => object;
}

/** The end of a command. `status` is that of `lbctl`. */
export interface Ending {
  readonly status: 0 | 1;
  readonly stop: DeployStop | null;
  /** The paths that it reports as not done, without the site's folder. */
  readonly unmet: readonly string[];
  readonly notes: readonly StepNote[];
  readonly newRoots: readonly string[];
  /** True if it has made a revision. */
  readonly isRevision: boolean;
  /** What its plan has left alone. */
  readonly left?: LeftAlone;
  readonly shown?: ShownPlan;
}

export class DeployingPair extends SitePair {
  /** The document roots, and the words of `deploy_include`. */
  roots: readonly string[] = ["www"];
  included: readonly string[] = ["www"];
  /** What is known of a server that is a unit, and the host with the address. */
  writer: SiteSource["writer"];
  /** The server whose access rules the configuration has. */
  agentType = "haproxy";
  holder: Node = "ip1";
  isPeerAway = false;
  /** The result of each host's test of files that are not in place. Null: it cannot stage them. */
  readonly stagedOn: Record<Node, string | null> = { ip1: "", ip2: "" };
  /** The process of both servers, and the hosts that have tested files after putting them. */
  pid = 0;
  readonly testedInPlace: Node[] = [];
  readonly #deployers = { ip1: this.#openHost("ip1"), ip2: this.#openHost("ip2") };

  constructor(parent?: string) {
    super(parent);
    this.isWatching = false;
    this.input = () => ({ source: this.source() });
  }

  /** `lbctl resource deploy`, or with a `revision` `lbctl resource rollback`. */
  async deploy(node: Node, command: Command = {}): Promise<Ending> {
    const {
      meanwhile,
      beforePut: _beforePut,
      breaksOn: _breaksOn,
      storesPlanAs: _as,
      ...options
    } = command;
    const request: DeployRequest = { ...REQUEST, ...options };
    const notes: StepNote[] = [];
    const end = (stop: DeployStop | null, planned: readonly string[] = []): Ending => {
      const left = notes.filter(isUnmetNote);
      const unmet = [...planned, ...left.map(({ value }) => value)].map(this.site.short);
      const status = stop === null && unmet.length === 0 ? 0 : 1;
      return { status, stop, unmet, notes, newRoots: [], isRevision: false };
    };
    const made = await this.#during(node, () => makePlan(this.#deployers[node], request)).catch(
      (error: unknown) => ({ kind: "stopped", stop: toStop(error, node) }) as const,
    );
    if (made.kind === "stopped") return end(made.stop);
    if (made.kind === "same") return { ...end(null, made.left.unmet), left: made.left };
    const newRoots = (made.shown.newRoots ?? []).map(({ word }) => this.site.short(word));
    if (newRoots.length > 0) return { ...end(null), newRoots };
    if (request.isPlanOnly) return { ...end(null), shown: made.shown };
    meanwhile?.();
    const stop = await this.#walk(node, made.plan, { ...command, notes });
    const { left } = made.shown;
    return { ...end(stop, left.unmet), isRevision: stop === null, left, shown: made.shown };
  }

  /** The changes that a deployment from this host would count as its edit. */
  listEdit(node: Node) {
    const host = this.#deployers[node];
    return this.#during(node, async () => {
      const made = await makePlan(host, REQUEST);
      return made.kind === "plan" ? listOwnChanges(host, made.plan) : [];
    });
  }

  /** The sites in a backup of a host. */
  backUp(node: Node, unread: readonly string[] = []) {
    const host = { stateFolder: this.stateFolder(node), closed: [], unread };
    const sources = { [RESOURCE]: this.source() };
    return this.on(node, () => saveRevisions(this.store(node), { ...host, sources }));
  }

  /** Restores them. `keptFolder` and `offeredFolder` are those of `RestoredHost`. */
  restore(node: Node, text: string) {
    const host = this.#describeRestored(node);
    return { ...this.on(node, () => restoreRevisions(this.store(node), text, host)), ...host };
  }

  /** Rejects if that restore would make closed files public. */
  checkRestore(node: Node, text: string): Promise<void> {
    const host = { ...this.#describeRestored(node), names: { [RESOURCE]: this.agentType } };
    return this.#during(node, () => checkRestore(this.store(node), text, host));
  }

  #describeRestored(node: Node) {
    return {
      ...{ stateFolder: this.stateFolder(node), closed: [] },
      keptFolder: this.store(node).keptFolder("restore", 1),
      offeredFolder: this.store(node).keptFolder("backup", 1),
    };
  }

  store(node: Node): RevisionStore {
    return this.#deployers[node].store;
  }

  /** Lets the state machines of both hosts take the steps. */
  async #walk(leader: Node, plan: Plan, given: Command & { notes: StepNote[] }) {
    const idle = { hasPeer: true, deployment: null, isWorking: false, pending: null };
    const states: Record<Node, Deployer> = {
      ip1: { ...idle, node: "ip1", peer: "ip2" },
      ip2: { ...idle, node: "ip2", peer: "ip1" },
    };
    const digest = this.store(leader).write(given.storesPlanAs?.(plan) ?? plan);
    const begun = {
      ...{ id: plan.revision.id, leader, plan: digest, reached: [] },
      ahead: plan.wish.isAlone
        ? listStepsAlone(states[leader])
        : listSteps(states[leader], plan.first),
      stop: null,
    };
    const events: [Node, DeployEvent][] = [[leader, { kind: "begun", deployment: begun }]];
    let ended: DeployStop | null = null;
    for (const [node, event] of events) {
      const { state, effects } = stepDeployment(states[node], event);
      states[node] = state;
      for (const effect of effects) {
        if (effect.kind === "answer") {
          events.push([otherOf(node), { ...effect, kind: "answered" }]);
          continue;
        }
        const { kind, deployment } = effect;
        if (kind === "retry") throw new Error("an undo or a commit has failed");
        if (kind === "close" && node === leader) ended = deployment.stop;
        if (kind === "order")
          events.push([otherOf(node), { kind: "ordered", deployment, isCommitted: false }]);
        if (kind !== "work") continue;
        const host = this.#deployers[node];
        const note = (code: StepNote["code"], value: string | number = "") =>
          void given.notes.push({ code, node, value: String(value) });
        const work = async () => {
          const [step] = deployment.ahead;
          await fetchObjects(host, [deployment.plan]);
          if (step?.work === "compare" && step.node === given.breaksOn)
            throw new Stopped("pageBroken");
          if (step?.work === "leave" && step.node === plan.first) given.beforePut?.();
          const name = step?.work ?? "undo";
          if (name === "leave" || name === "load" || name === "compare") return undefined;
          const context = { host, plan: readPlan(host.store, digest), deployment, note };
          return { prepare, put, commit, undo }[name](context);
        };
        const result = await this.#during(node, work).then(
          (left) => ({ stop: null, left: left ?? undefined }),
          (error: unknown) => ({ stop: toStop(error, node) }),
        );
        events.push([node, { kind: "worked", ...result }]);
      }
    }
    return ended;
  }

  async #during<Result>(node: Node, work: () => Promise<Result>): Promise<Result> {
    const former = this.switchTo(node);
    try {
      return await work();
    } finally {
      this.switchTo(former);
    }
  }

  source(): SiteSource {
    const roles = Object.fromEntries(this.roots.map((root) => [root, "root"] as const));
    const included = this.included.map(this.site.at);
    return this.site.source(roles, { included, ...(this.writer && { writer: this.writer }) });
  }

  #openHost(node: Node): Host {
    const peer = otherOf(node);
    const described = {
      ...{ isSettled: true, isBusy: false },
      ...{ isCloned: true, addresses: [], paths: [], protectsEdits: true },
    };
    const server = {
      readSource: async () => this.source(),
      readScope: async (layout?: ContentLayout) => readScope(this.source(), layout),
      readServed: async () => ({ listeners: [], groups: [], logs: [] }),
      readNeeds: async () => null,
      findUnread: async () => ({ paths: [], needsRestart: false }),
      findPid: async () => this.pid,
      needsRestart: () => false,
      test: async () => {
        this.testedInPlace.push(node);
        return "";
      },
      testDuring: async (work: () => Promise<unknown>) => ["", await work()],
    };
    let calls: Promise<unknown> = Promise.resolve();
    // The caller's own work ends within its turn, so the hosts never need the path at once.
    const call = (request: object) => {
      const answer = calls.then(async () => {
        await nextTurn();
        const sent = JSON.parse(JSON.stringify(request));
        expectNone(DEPLOY_CALL_CHECKS.refuseCall(sent)?.problem ?? null);
        const work = () => ask(this.#deployers[peer], peer, sent);
        const value = JSON.parse(JSON.stringify(await this.#during(peer, work)));
        expectNone(DEPLOY_CALL_CHECKS.explainAnswer(sent, value));
        return value;
      });
      calls = answer.catch(() => null); // The caller gets the failure.
      return answer;
    };
    const stateFolder = this.stateFolder(node);
    const places = { node, stateFolder, runFolder: stateFolder, closed: [stateFolder] };
    const store = new RevisionStore(join(stateFolder, "revisions"));
    return {
      ...{ ...places, peer, store },
      openServer: async () => Object(server),
      // A mock of the overlays: the files are put in place, and taken back.
      testStaged: async (given, { from, to, gone, layout }, { scope, isSurvey } = {}) => {
        if (!isSurvey || scope === undefined || layout === undefined) return this.stagedOn[node];
        if (this.stagedOn[node] !== "") return null;
        const [known, files] = [store.readFiles(from), store.readFiles(to)];
        const putting = { scope, known, keptFolder: null, mayExpose: true };
        const times = known.flatMap(({ path, kind }) =>
          kind === "file" ? { path, time: statSync(path).mtimeMs / 1000 } : [],
        );
        putFiles(store, { ...putting, files, gone });
        const input = { described: given, layout };
        const survey = await surveyInPlace({ ...places, store }, Object(server), input);
        putFiles(store, { ...putting, files: known, gone: files.map(({ path }) => path) });
        for (const { path, time } of times) utimesSync(path, time, time);
        return JSON.stringify(survey);
      },
      link: {
        call,
        describe: async () =>
          Object({
            ...{ ...described, holders: [this.holder], runsOn: [this.holder] },
            order: { resource: RESOURCE, agent: { type: this.agentType } },
            peerIs: this.isPeerAway ? "away" : "member",
          }),
        request: async () => Object({ kind: "done" }),
        tell: () => {},
        whileProbing: (probe) => probe(),
      },
    };
  }
}

/** A plain throw would end as the failure of a step, which many tests expect. */
function expectNone(problem: string | null): void {
  if (problem !== null) process.nextTick(() => assert.fail(problem));
}

export function otherOf(node: Node): Node {
  return node === "ip1" ? "ip2" : "ip1";
}
