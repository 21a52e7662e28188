/** The steps that the leader does for either host: stepping aside, and comparing the answers. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { ServedParts } from "../../../resource-agents/contract.ts";
import {
  type AskedPage,
  type DeployStop,
  joinPages,
  listPages,
  listWorse,
  type PageAnswer,
} from "../../core/deployment/index.ts";
import { type AsideOrder, isAsideSettled } from "../../core/model/index.ts";
import { ask, type Host } from "./deploy-host.ts";
import type { Doing } from "./host-steps.ts";
import { Stopped } from "./stopped.ts";

/** A leader that is killed leaves a host aside for this long. */
const LEASE_MS = 10_000;
const RENEW_MS = 2000;
/** Old workers may take connections for a moment after a reload. */
const SETTLE_MS = 200;
/** After a reload a server trusts members that are down, until its checks have found them. */
const RECHECKS_MAX = 8;
const RECHECK_MS = 1000;
const TIMES_MAX = 8;
const MEMBERS_MAX = 500;

/** The operator, as far as the steps need one. */
export interface Operator {
  readonly agrees: (pages: readonly DeployStop[], areRemoved: boolean) => Promise<boolean>;
  readonly overrule: (stop: DeployStop) => void;
  readonly isGone: () => boolean;
}

/** The memory of one deployment. A leader that restarts goes back, and needs none of it. */
export class Leader {
  readonly #host: Host;
  readonly #operator: Operator;
  #aside: { readonly order: AsideOrder; readonly timer: NodeJS.Timeout } | null = null;
  /** The pages, with the answers that clients got before. */
  #known: { readonly pages: readonly AskedPage[]; readonly before: PageAnswer[] } | null = null;
  readonly #accepted = new Set<string>();

  constructor(host: Host, operator: Operator) {
    this.#host = host;
    this.#operator = operator;
  }

  /** Keeps clients away from a host, where that costs them less than a reload in place. */
  async leave(doing: Doing, node: string, isRepeat = false): Promise<void> {
    const { plan, deployment, note } = doing;
    const { link } = this.#host;
    const { holders, handsOver } = await link.describe(plan.resource);
    const isHolder = holders.includes(node);
    const isForward = deployment.stop === null;
    if (plan.hosts.some(({ pid }) => pid === 0) || (!isHolder && node !== plan.first)) return;
    if (isHolder && !handsOver && !plan.needsRestart && (node !== plan.first || !isForward)) {
      return note("stays", "", node);
    }
    await this.release();
    const order: AsideOrder = {
      id: randomUUID(),
      node,
      cause: "deployment",
      by: plan.wish.by,
      forMs: LEASE_MS,
      waitMs: 0,
      drainMs: isForward ? plan.wish.drainMs : 0,
    };
    const timer = setInterval(() => void link.request({ kind: "stepAside", order }), RENEW_MS);
    this.#aside = { order, timer };
    for (let left = 0; !isForward || !this.#operator.isGone(); ) {
      const reply = await link.request({ kind: "stepAside", order });
      if (reply.kind !== "aside") throw new Stopped("peerLost", "", { node: this.#host.peer });
      const { phase, reason, text, connections } = reply.progress;
      if (phase === "draining" && connections !== left) note("draining", connections, node);
      left = connections;
      if (!isAsideSettled(reply.progress)) continue;
      if (phase === "aside")
        return isHolder ? note("handedOver", "", this.#other(node)) : undefined;
      await this.release();
      if (reason === "peer-not-ready" && isHolder && !isRepeat) {
        // The last inspection of the other host may be one of its former files.
        await link.request({ kind: "inspectNow", node: this.#other(node) });
        return this.leave(doing, node, true);
      }
      if (reason === "peer-aside") throw new Stopped("busy", text);
      if (!isHolder) return;
      // Its clients would meet untried files, or a restart. Only a constraint always says no.
      const isHarmful = isForward && (node === plan.first || plan.needsRestart);
      if (isHarmful && reason !== "address-stays" && !plan.wish.isForced) {
        throw new Stopped("cannotLeave", text, { node });
      }
      return note("stays", text, node);
    }
  }

  /** Lets the host that is aside have addresses again. */
  async release(): Promise<void> {
    if (this.#aside === null) return;
    const { order, timer } = this.#aside;
    this.#aside = null;
    clearInterval(timer);
    await this.#host.link.request({ kind: "stepAside", order: { ...order, forMs: 0 } });
  }

  /** Compares what a host answers now with what clients got before. */
  async compare(doing: Doing, node: string): Promise<void> {
    const { plan, note } = doing;
    const host = this.#host;
    const runs = (name: string) => plan.hosts.some((one) => one.node === name && one.pid !== 0);
    const served = await ask(host, node, { kind: "served", resource: plan.resource });
    // The leader's files are the new ones, except in a rollback.
    const olds = plan.hosts.slice(plan.revision.restores === 0 ? 1 : 0).map((one) => one.served);
    const oldMembers = new Map(olds.flatMap(listMembers));
    const isNew = plan.revision.files !== plan.inForce;
    const added = listMembers(served).filter(([name]) => isNew && !oldMembers.has(name));
    await this.#judge(plan.wish.isForced, await this.#findDown(node, added));
    const { paths } = await host.link.describe(plan.resource);
    const wishes = [
      ...plan.wish.checks,
      ...paths.map((path) => ({ port: null, site: null, path })),
    ];
    const named = listPages(served.listeners, wishes);
    const sizes = served.groups.map(({ members }) => members.length);
    const times = Math.min(TIMES_MAX, Math.max(1, ...sizes));
    const askAt = async (at: string, pages: readonly AskedPage[]): Promise<PageAnswer[]> =>
      runs(at) ? ask(host, at, { kind: "pages", pages, times }) : [];
    if (this.#known === null) {
      const pages = joinPages(
        listPages(
          olds.flatMap((one) => one.listeners),
          wishes,
        ),
        named,
      );
      this.#known = { pages, before: await askAt(this.#other(node), pages) };
    }
    const { pages, before } = this.#known;
    for (let tries = 1; ; tries++) {
      await sleep(tries === 1 ? SETTLE_MS : RECHECK_MS);
      const own = await askAt(node, pages);
      // A listener at an address of the service can be asked only on the host that has it.
      const others =
        node !== plan.first && own.includes(null) ? await askAt(plan.first, pages) : [];
      const after = pages.map((_page, at) => own[at] ?? others[at] ?? null);
      const worse = listWorse({ node, pages, before, after, named });
      const mayPass = tries < RECHECKS_MAX && worse.some(({ answers }) => answers?.[1] === "503");
      const staying = listMembers(served).filter(([name]) => oldMembers.has(name));
      const isFirst = node === plan.first || runs(plan.first);
      if (mayPass && isFirst && (await this.#findDown(node, staying)).length > 0) continue;
      await this.#judge(plan.wish.isForced, worse);
      const count = after.filter((answer, at) => answer !== null && before[at]).length;
      if (count > 0) note("compared", count, node);
      if (count < pages.length && runs(node)) note("unasked", pages.length - count, node);
      return;
    }
  }

  async #findDown(node: string, all: ReturnType<typeof listMembers>): Promise<DeployStop[]> {
    const named = [...new Map(all)].slice(0, MEMBERS_MAX);
    const members = named.map(([, member]) => member);
    const outcomes = await ask(this.#host, node, { kind: "members", members });
    return named.flatMap(([subject], at) => {
      const answers = ["", outcomes[at] ?? "ok"] as const;
      return answers[1] === "ok" ? [] : [{ code: "memberDown", node, subject, answers }];
    });
  }

  /** Throws for the first fault that neither `--force` nor the operator accepts. */
  async #judge(isForced: boolean, all: readonly (DeployStop & { isRemoved?: boolean })[]) {
    const keyOf = ({ code, subject }: DeployStop): string => `${code} ${subject}`;
    const fresh = all.filter((stop) => !this.#accepted.has(keyOf(stop)));
    const broken = fresh.find(({ code }) => code !== "pageGone");
    const stop = broken ?? fresh.find(({ isRemoved }) => !isRemoved) ?? fresh[0];
    if (stop === undefined) return;
    const areRemoved = fresh.every(({ isRemoved }) => isRemoved);
    if (isForced) for (const each of fresh) this.#operator.overrule(each);
    else if (broken !== undefined || !(await this.#operator.agrees(fresh, areRemoved))) {
      throw new Stopped(stop.code, "", stop);
    }
    for (const each of fresh) this.#accepted.add(keyOf(each));
  }

  #other(node: string): string {
    return node === this.#host.node ? this.#host.peer : this.#host.node;
  }
}

function listMembers({ groups }: ServedParts) {
  return groups.flatMap(({ members }) =>
    members.map((member) => [`${member.host}:${member.port}`, member] as const),
  );
}
