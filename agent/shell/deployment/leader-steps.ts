/** The steps that the leader does for either host: stepping aside, and comparing the answers. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type HeldAside, holdAside } from "../../../proto/hold-aside.ts";
import {
  type DeployStop,
  decideAfterCompare,
  decideAfterRefusal,
  decideLeave,
  keyOf,
  type Leaving,
  listUnseen,
  type Trial,
  type Unseen,
  type Worse,
} from "../../core/deployment/index.ts";
import { type ApiReply, isAsideSettled } from "../../core/model/index.ts";
import { ask, type Host } from "./deploy-host.ts";
import type { StepContext } from "./host-steps.ts";
import {
  awaitChecks,
  chooseBackends,
  findDown,
  listUntried,
  planProbes,
  probeFormer,
  runTrials,
} from "./probe-hosts.ts";
import { Stopped } from "./stopped.ts";

/** Old workers may take connections for a moment after a reload. */
const SETTLE_MS = 200;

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
  readonly #seen = new Set<string>();
  #uneven: readonly (Trial & Pick<Unseen, "why">)[] = [];
  readonly #accepted = new Set<string>();

  constructor(host: Host, operator: Operator) {
    this.#host = host;
    this.#operator = operator;
  }

  /** Keeps clients away from a host, where the core wants that. */
  async leave(context: StepContext, node: string, isRepeat = false): Promise<void> {
    const { plan, deployment, note } = context;
    const { link } = this.#host;
    const { holders, handsOver } = await link.describe(plan.resource);
    const facts: Leaving = {
      isHolder: holders.includes(node),
      isFirst: node === plan.first,
      isForward: deployment.stop === null,
      hasTwin: plan.hosts.every(({ pid }) => pid !== 0),
      handsOver,
      needsRestart: plan.needsRestart,
      isForced: plan.wish.isForced,
    };
    const wanted = decideLeave(facts);
    if (wanted !== "stepAside") return wanted === "stays" ? note("stays", "", node) : undefined;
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
    return this.leave(context, node, true);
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
    const { resource, wish, revision } = plan;
    const ifRuns = (name: string) =>
      plan.hosts.some((one) => one.node === name && one.pid !== 0) ? name : null;
    const own = plan.hosts[node === host.node ? 0 : 1];
    const served = await ask(host, node, { kind: "served", resource });
    // The leader's files are the new ones, except in a rollback.
    const isRollback = revision.restores !== 0;
    const olds = plan.hosts.slice(isRollback ? 0 : 1);
    const isRead = isRollback && own.needs !== undefined;
    const needs = isRead ? await ask(host, node, { kind: "needs", resource }) : plan.hosts[0].needs;
    const next = { served, needs: needs ?? null };
    const added = revision.files === plan.inForce ? [] : chooseBackends(olds, next, "new");
    // The plan has tried the backends of files that were on a disk at that time.
    if (isRollback) await this.#judge(wish.isForced, await findDown(host, own, added));
    const probing = planProbes(olds, next, plan.wishes);
    const [fresh, twin] = [ifRuns(node), ifRuns(this.#other(node))];
    const [former] = await Promise.all([
      this.#former ?? probeFormer(host, twin, { ...probing, hasTwin: fresh !== null }),
      sleep(SETTLE_MS),
    ]);
    const findDownBackend = async () =>
      (await findDown(host, own, chooseBackends(olds, next, "old"))).length > 0;
    const sides = { node, fresh, twin, isTwinFresh: node !== plan.first, findDownBackend };
    const { worse, blamed, unseen } = await runTrials(host, former, probing, sides);
    await this.#judge(wish.isForced, worse);
    // What was accepted on the first host is not tried again.
    this.#former = former.filter(({ page }) => !blamed.includes(page));
    const checked = await awaitChecks(host, node, resource, own.needs === undefined ? [] : added);
    await this.#judge(wish.isForced, checked.down);
    for (const name of checked.up) this.#seen.add(name);
    const missed = new Set(unseen.map(({ page }) => keyOf(page)));
    for (const { page } of former) if (!missed.has(keyOf(page))) this.#seen.add(keyOf(page));
    this.#uneven = [...this.#uneven, ...unseen.filter(({ why }) => why === "uneven")];
    const never = unseen.filter(({ page }) => !this.#seen.has(keyOf(page)));
    const pages = listUnseen([...this.#uneven, ...never, ...probing.spared]);
    this.unseen = [
      ...pages,
      ...listUntried(added.filter(({ subject }) => !this.#seen.has(subject))),
    ];
    if (former.length > unseen.length) note("compared", former.length - unseen.length, node);
    if (unseen.length > 0 && fresh !== null) note("unasked", unseen.length, node);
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
