/** The steps that the leader does for either host: stepping aside, and comparing the answers. */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type DeployStop,
  decideAfterCompare,
  decideAfterRefusal,
  decideLeave,
  isAnswer,
  keyOf,
  type Leaving,
  listUnseen,
  type ProbedPage,
  renderPage,
  type Trial,
  type Unseen,
  type Worse,
  withOwnAnswers,
} from "../../agent/core/deployment/index.ts";
import { type ApiReply, isAsideSettled } from "../../agent/core/model/index.ts";
import { findBuiltInServer } from "../../base/index.ts";
import { type HeldAside, holdAside } from "../../proto/hold-aside.ts";
import { Stopped } from "../files/stopped.ts";
import { ask, type Host, type Plan } from "./deploy-host.ts";
import { canEject, listWithheld, mayRequest, tryOnStandby } from "./ejecting-pages.ts";
import type { StepContext } from "./host-steps.ts";
import { tryProbeCommand } from "./probe-command.ts";
import {
  awaitChecks,
  chooseBackends,
  findDown,
  gatherEvidence,
  listUntried,
  type Probing,
  planProbes,
  probe,
  probeFormer,
  type Reading,
  requestPages,
  runTrials,
} from "./probes.ts";

/** Old workers may take connections for a moment after a reload. */
const SETTLE_MS = 200;
/** The answers of a server that lacks a file; 500 is for a fallback to a missing index page. */
const NO_FILE = [403, 404, 500];

/** The operator, as far as the steps need one. */
export interface Operator {
  readonly agrees: (pages: readonly DeployStop[], areRemoved: boolean) => Promise<boolean>;
  readonly overrule: (stop: DeployStop) => void;
  readonly isGone: () => boolean;
}

/** The memory of one deployment. A leader that restarts goes back, and needs none of it. */
export class Leader {
  /** All that was compared on neither host so far. */
  unseen: readonly Unseen[] = [];
  readonly #host: Host;
  readonly #operator: Operator;
  #aside: HeldAside<ApiReply> | null = null;
  /** The pages, with the answers that clients got before. */
  #former: readonly Trial[] | null = null;
  /** The same, as far as they were requested ahead of the first comparison. */
  #early: Promise<readonly Trial[]> = Promise.resolve([]);
  /** The last results on the standby, by the keys of the pages. */
  readonly #onStandby = new Map<string, "works" | "fails" | "none">();
  #withheld: ReturnType<typeof listWithheld> = [];
  /** The pages that the first host did not serve before, where it may lack their files. */
  #lacking: ReadonlySet<string> = new Set();
  /** The answers of the first host with its own former files, by the keys of the pages. */
  readonly #ownFormer = new Map<string, Trial["before"]>();
  readonly #seen = new Set<string>();
  #uneven: readonly (Trial & Pick<Unseen, "why">)[] = [];
  readonly #accepted = new Set<string>();

  constructor(host: Host, operator: Operator) {
    this.#host = host;
    this.#operator = operator;
  }

  /** Prepares a host for new files. */
  async leave(context: StepContext, node: string): Promise<void> {
    const { plan, deployment } = context;
    await this.#keepClientsAway(context, node);
    if (node !== plan.first || deployment.stop !== null) return;
    if (plan.wish.isAlone) return this.#askOwnAlone(plan);
    await this.#screen(plan);
    if (plan.sparesLeader) return;
    await this.#askOwnFormer(plan);
    if (await this.#hasStandby(plan)) this.#early = this.#askActive(plan).catch(() => []);
  }

  /** Without a peer no comparison comes before the one of this host, which has to be prepared. */
  async #askOwnAlone(plan: Plan): Promise<void> {
    const [own, former] = plan.hosts;
    this.#former = await this.#listTrials(plan, own, planProbes([former], own, plan.wishes));
  }

  /** Gets the active host's answers while the standby loads the files. */
  #askActive(plan: Plan): Promise<readonly Trial[]> {
    const { hosts, first, wishes, untouched } = plan;
    const probing = planProbes([hosts[1]], hosts[0], wishes, untouched);
    const pages = this.#listSafe(plan, hosts, probing.pages);
    return probeFormer(this.#host, this.#other(first), { ...probing, pages, hasTwin: true });
  }

  /** Asks the first host while it still runs its former files. */
  async #askOwnFormer(plan: Plan): Promise<void> {
    const { content, hosts, first, wishes } = plan;
    const probing = planProbes([hosts[1]], hosts[0], wishes, plan.untouched);
    const configs = hosts.map(({ served }) => served);
    const pages = probing.pages.filter((page) => !canEject(configs, page));
    const answers = await probe(this.#host, ifRuns(plan, first), { ...probing, pages, times: 1 });
    for (const [at, page] of pages.entries()) this.#ownFormer.set(keyOf(page), answers[at] ?? []);
    if (!content.mayDiffer) return;
    // Content that is not copied makes pages fail on one host, which is no fault of the change.
    // The other paths are proxied.
    const paths = new Set(["/", ...wishes.map(({ path }) => path)]);
    const lacking = pages.filter(
      ({ path }, at) => paths.has(path) && NO_FILE.includes(answers[at]?.[0]?.status ?? 0),
    );
    this.#lacking = new Set(lacking.map(renderPage));
  }

  /** Tries ejecting pages once on the standby. Its coming reload brings ejected backends back. */
  async #screen(plan: Plan): Promise<void> {
    const { hosts, first, wishes } = plan;
    // A new host has other files so far, and its answers say nothing about the backends.
    if (plan.sparesLeader || !(await this.#hasStandby(plan))) return;
    const { pages, gapMs } = planProbes([hosts[1]], hosts[0], wishes, plan.untouched);
    const { configs } = gatherEvidence(plan, hosts);
    const ejecting = pages.filter((page) => canEject(configs, page));
    const request = (some: readonly ProbedPage[]) =>
      requestPages(this.#host, first, some, { gapMs });
    for await (const batch of tryOnStandby(ejecting, request)) {
      for (const [page, answer] of batch) {
        this.#noteStandby(page, answer ? [answer] : []);
        this.#ownFormer.set(keyOf(page), answer ? [answer] : []);
      }
    }
  }

  async #hasStandby({ hosts, first, resource }: Plan): Promise<boolean> {
    const { holders } = await this.#host.link.describe(resource);
    return hosts.every(({ pid }) => pid !== 0) && !holders.includes(first);
  }

  #noteStandby(page: ProbedPage, answers: Trial["after"]): void {
    // A closed port reaches no backend.
    const result = answers.every((one) => isAnswer(one) || one.outcome === "refused")
      ? "works"
      : "fails";
    this.#onStandby.set(keyOf(page), answers.length === 0 ? "none" : result);
  }

  /** The pages that a host with clients may be asked for while it runs one of these readings. */
  #listSafe(plan: Plan, readings: readonly Reading[], all: readonly ProbedPage[]) {
    const evidence = gatherEvidence(plan, readings);
    return all.filter((page) =>
      mayRequest(evidence, page, this.#onStandby.get(keyOf(page)) ?? "none"),
    );
  }

  /** The same, and the others are noted as not compared. */
  #allow(plan: Plan, readings: readonly Reading[], all: readonly ProbedPage[]) {
    const pages = this.#listSafe(plan, readings, all);
    this.#withheld = [...this.#withheld, ...listWithheld(all, pages)];
    return pages;
  }

  /** The pages to compare on the next host, with the answers that clients got before. */
  async #listTrials(plan: Plan, next: Reading, probing: Probing): Promise<readonly Trial[]> {
    if (this.#former !== null) {
      const pages = new Set(
        this.#allow(
          plan,
          [next],
          this.#former.map(({ page }) => page),
        ),
      );
      return this.#former.filter(({ page }) => pages.has(page));
    }
    const readings = (await this.#hasStandby(plan)) ? plan.hosts : [...plan.hosts, next];
    const pages = this.#allow(plan, readings, probing.pages);
    const hasTwin = ifRuns(plan, plan.first) !== null;
    const active = ifRuns(plan, this.#other(plan.first));
    const early = new Map((await this.#early).map((trial) => [keyOf(trial.page), trial]));
    const missed = pages.filter((page) => !early.get(keyOf(page))?.before.length);
    const late = await probeFormer(this.#host, active, { ...probing, pages: missed, hasTwin });
    for (const trial of late) early.set(keyOf(trial.page), trial);
    return pages.map((page) => ({ page, before: early.get(keyOf(page))?.before ?? [], after: [] }));
  }

  async #keepClientsAway(context: StepContext, node: string, isRepeat = false): Promise<void> {
    const { plan, deployment, note } = context;
    const { link } = this.#host;
    const { holders } = await link.describe(plan.resource);
    const facts: Leaving = {
      isHolder: holders.includes(node),
      isFirst: node === plan.first,
      isForward: deployment.stop === null,
      hasTwin: plan.hosts.every(({ pid }) => pid !== 0),
      needsRestart: plan.needsRestart,
      isInPlace: plan.isInPlace === true,
      isForced: plan.wish.isForced,
    };
    if (decideLeave(facts) === "nothing") {
      // A standby that has passed its trial may take over at any time. It is aside for a restart in
      // place, because the address would otherwise go there if the start is slow.
      if (!facts.isInPlace || !facts.isHolder) return this.release();
      const other = this.#other(node);
      if (this.#aside === null && !holders.includes(other)) await this.#stepAside(context, other);
      return;
    }
    const end = await this.#stepAside(context, node);
    if (end?.phase === "aside" && facts.isHolder) note("handedOver", "", this.#other(node));
    if (end === null || end.phase === "aside") return;
    await this.release();
    const next = decideAfterRefusal(facts, end.reason, isRepeat);
    if (next === "busy") throw new Stopped(next, end.text);
    if (next === "cannotLeave") throw new Stopped(next, end.text, { node });
    if (next === "stays") note(next, end.text, node);
    if (next !== "inspectAgain") return;
    await link.request({ kind: "inspectNow", node: this.#other(node) });
    return this.#keepClientsAway(context, node, true);
  }

  /** Lets the host that is aside have addresses again. */
  async release(): Promise<void> {
    const held = this.#aside;
    this.#aside = null;
    await held?.release();
  }

  /** Compares what a host answers now with what clients got before. */
  async compare({ plan, note }: StepContext, node: string): Promise<void> {
    const host = this.#host;
    const { resource, wish: request, revision } = plan;
    const own = plan.hosts[node === host.node ? 0 : 1];
    const [served] = await Promise.all([
      ask(host, node, { kind: "served", resource }),
      this.#settle(plan),
    ]);
    // The leader's files are the new ones, except in a rollback.
    const isRollback = revision.restores !== 0;
    const olds = plan.hosts.slice(isRollback ? 0 : 1);
    const needs = isRollback
      ? await ask(host, node, { kind: "needs", resource })
      : plan.hosts[0].needs;
    const next = { served, needs, identity: own.identity };
    const added = revision.files === plan.inForce ? [] : chooseBackends(olds, next, "new");
    // The plan has tried the backends of files that were on a disk at that time.
    if (isRollback) await this.#judge(request.isForced, await findDown(host, own, added));
    // A new host's stock ports had no clients. On the leader, another server may have them.
    const probing = planProbes(plan.sparesLeader ? [] : olds, next, plan.wishes, plan.untouched);
    const [fresh, twin] = [ifRuns(plan, node), ifRuns(plan, this.#other(node))];
    const former = await this.#listTrials(plan, next, probing);
    const findDownBackend = async () =>
      (await findDown(host, own, chooseBackends(olds, next, "old"))).length > 0;
    const isTwinFresh = node !== plan.first;
    const sides = { node, fresh, twin, isTwinFresh, findDownBackend, mayClosePorts: isRollback };
    const start = node === plan.first ? this.#withOwnFormer(former) : former;
    const { worse, blamed, unseen, trials } = await runTrials(host, start, probing, sides);
    for (const { page, after } of trials) this.#noteStandby(page, after);
    // A new host has no former answers. Of its pages, only start pages come from the content.
    const starts = plan.content.mayDiffer ? blamed.filter(({ path }) => path === "/") : [];
    const lacking = plan.sparesLeader ? new Set(starts.map(renderPage)) : this.#lacking;
    const isLacking = ({ subject, answers }: Worse): boolean =>
      node === plan.first && NO_FILE.includes(Number(answers?.[1])) && lacking.has(subject);
    const excused = new Set(worse.filter(isLacking).map(({ subject }) => subject));
    await this.#judge(
      request.isForced,
      worse.filter((stop) => !isLacking(stop)),
    );
    // What was accepted on the first host is not tried again.
    this.#former = former.filter(
      ({ page }) => !blamed.includes(page) || excused.has(renderPage(page)),
    );
    const checked = await awaitChecks(host, node, resource, added);
    const known = plan.sparesLeader ? await ask(host, host.node, { kind: "checks", resource }) : {};
    const down = checked.down.filter(({ subject }) => known[subject] !== "down");
    await this.#judge(request.isForced, down);
    for (const name of checked.up) this.#seen.add(name);
    const missed = new Set(unseen.map(({ page }) => keyOf(page)));
    for (const { page } of former) if (!missed.has(keyOf(page))) this.#seen.add(keyOf(page));
    this.#uneven = [...this.#uneven, ...unseen.filter(({ why }) => why === "uneven")];
    const never = [...unseen, ...this.#withheld].filter(({ page }) => !this.#seen.has(keyOf(page)));
    const pages = listUnseen([...this.#uneven, ...never, ...probing.spared]);
    this.unseen = [
      ...pages,
      ...listUntried(added.filter(({ subject }) => !this.#seen.has(subject))),
    ];
    const seen = former.filter(({ page }) => !missed.has(keyOf(page)));
    const count = seen.filter(({ page }) => page.speaks !== "tcp").length;
    if (count > 0) note("compared", count, node);
    else if (seen.length > 0 && plan.probe === undefined) note("portsOpen", count, node);
    if (unseen.length > 0 && fresh !== null) note("unasked", unseen.length, node);
    if (plan.probe === undefined) return;
    // The deployment may have started a server that did not run before.
    if (fresh === null && (await ask(host, node, { kind: "outline", resource })).pid === 0) return;
    const failure = await tryProbeCommand(host, plan, node);
    if (failure === null) note("probed", "", node);
    else await this.#judge(request.isForced, [failure]);
  }

  async #settle({ resource }: Plan): Promise<void> {
    const { order } = await this.#host.link.describe(resource);
    const isBuiltIn = order.agent.standard === "ocf";
    if (!isBuiltIn || findBuiltInServer(order.agent.type)?.isReloadWhole !== true)
      await sleep(SETTLE_MS);
  }

  #withOwnFormer(former: readonly Trial[]): readonly Trial[] {
    return former.map((trial) =>
      withOwnAnswers(trial, this.#ownFormer.get(keyOf(trial.page)) ?? []),
    );
  }

  /** Throws for the first fault that neither `--force` nor the operator accepts. */
  async #judge(isForced: boolean, all: readonly Worse[]): Promise<void> {
    const nameOf = ({ code, subject }: DeployStop): string => `${code} ${subject}`;
    const fresh = all.filter((stop) => !this.#accepted.has(nameOf(stop)));
    const next = decideAfterCompare(fresh, isForced);
    if (next.kind === "goOn") for (const each of fresh) this.#operator.overrule(each);
    else if (next.kind === "stop" || !(await this.#operator.agrees(fresh, next.areRemoved))) {
      throw new Stopped(next.stop.code, "", next.stop);
    }
    for (const each of fresh) this.#accepted.add(nameOf(each));
  }

  /** The end of the order; null: the operator has gone meanwhile. */
  async #stepAside({ plan, deployment, note }: StepContext, node: string) {
    await this.release();
    const isForward = deployment.stop === null;
    const times = { waitMs: 0, drainMs: isForward ? plan.wish.drainMs : 0 };
    const order = { id: randomUUID(), node, cause: "deployment", by: plan.wish.by } as const;
    const held = holdAside((forMs) =>
      this.#host.link.request({ kind: "stepAside", order: { ...order, ...times, forMs } }),
    );
    this.#aside = held;
    for (let left = 0; !isForward || !this.#operator.isGone(); ) {
      const reply = await held.ask();
      if (reply.kind !== "aside") throw new Stopped("peerLost", "", { node: this.#host.peer });
      const { phase, connections } = reply.progress;
      if (phase === "draining" && connections !== left) note("draining", connections, node);
      left = connections;
      if (isAsideSettled(reply.progress)) return reply.progress;
    }
    return null;
  }

  #other(node: string): string {
    return node === this.#host.node ? this.#host.peer : this.#host.node;
  }
}

function ifRuns({ hosts }: Plan, node: string): string | null {
  return hosts.some((one) => one.node === node && one.pid !== 0) ? node : null;
}
