// Two hosts run the machine of a deployment on simulated disks, servers and a channel. Each step is
// done in parts, and a fault may strike between any two of them.
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type DeployEffect,
  type DeployEvent,
  type Deployer,
  type Deployment,
  type DeployStep,
  decideUndo,
  listSteps,
  stepDeployment,
} from "../../agent/core/deployment/index.ts";

const NODES = ["leader", "follower"] as const;
/**
 * `agent`: its memory is lost. `host`: its server also starts again, once the files are whole.
 * `cancel`: the command is ended.
 */
const FAULTS = ["agent", "host", "link", "away", "cancel"] as const;
/** Turns for which the nodes do not hear each other after `away`. */
const AWAY_TURNS = 40;

type Name = (typeof NODES)[number];
type Files = "old" | "new" | "mixed";

interface Fault {
  readonly turn: number;
  readonly kind: (typeof FAULTS)[number];
  readonly node: Name;
}

interface SimHost {
  state: Deployer;
  /** The parts of its work, and the messages on their way to it. */
  parts: (() => void)[];
  inbox: (() => DeployEvent)[];
  record: Deployment | null;
  files: Files;
  loaded: Files;
  isCommitted: boolean;
  /** True: the server was started since the plan, or will be when the files are whole. */
  isRestarted: boolean;
  hasDraft: boolean;
}

class World {
  readonly hosts: Record<Name, SimHost>;
  turns = 0;
  hasBegunToLoad = false;
  #meetsAt: number | null = null;
  #failing: DeployStep | null;

  /** `failing`: the step that fails once. The operator has edited the leader's files. */
  constructor(first: Name, failing: DeployStep | null) {
    const host = (node: Name, files: Files): SimHost => ({
      ...{ state: idle(node, true), parts: [], inbox: [], record: null },
      ...{ files, loaded: "old", isCommitted: false, isRestarted: false },
      hasDraft: false,
    });
    this.hosts = { leader: host("leader", "new"), follower: host("follower", "old") };
    this.#failing = failing;
    const ahead = listSteps(this.hosts.leader.state, first);
    const deployment = { id: "1", leader: "leader", plan: "", ahead, reached: [], stop: null };
    this.#post("leader", { kind: "begun", deployment });
  }

  run(faults: readonly Fault[]): void {
    for (; this.#meetsAt !== null || NODES.some((node) => this.#isBusy(node)); this.turns++) {
      assert.ok(this.turns < 1000, "it ends");
      for (const fault of faults.filter(({ turn }) => turn === this.turns)) this.#strike(fault);
      if (this.#meetsAt !== null && this.turns >= this.#meetsAt) {
        this.#meetsAt = null;
        for (const node of NODES) this.#post(node, { kind: "peerMet" });
      }
      const [node = "leader"] = (this.turns % 2 ? NODES : NODES.toReversed()).filter((one) =>
        this.#isBusy(one),
      );
      const message = this.hosts[node].inbox.shift();
      if (message === undefined) this.hosts[node].parts.shift()?.();
      else this.#post(node, message());
    }
  }

  #isBusy(node: Name): boolean {
    return this.hosts[node].parts.length + this.hosts[node].inbox.length > 0;
  }

  #strike({ kind, node }: Fault): void {
    const host = this.hosts[node];
    if (kind === "cancel") return void this.#post("leader", { kind: "cancelled" });
    const isKilled = kind !== "link";
    this.#meetsAt = this.turns + (kind === "away" ? AWAY_TURNS : 1);
    for (const each of NODES) this.hosts[each].inbox = [];
    if (isKilled) Object.assign(host, { state: idle(node, false), parts: [] });
    for (const each of NODES) this.#post(each, { kind: "peerLost" });
    const { record: deployment, isCommitted } = host;
    if (isKilled && deployment) this.#post(node, { kind: "found", deployment, isCommitted });
    if (kind !== "host") return;
    host.isRestarted = true;
    // An edit that has been left in place is the operator's again, and any start loads it.
    const isOver = deployment === null && !isCommitted;
    if (host.state.deployment?.stop == null && !isOver) host.loaded = host.files;
  }

  #post(node: Name, event: DeployEvent): void {
    const { state, effects } = stepDeployment(this.hosts[node].state, event);
    this.hosts[node].state = state;
    for (const effect of effects) this.#perform(node, effect);
  }

  /** As in the driver, a record is written before the next event, and work ends in later turns. */
  #perform(node: Name, effect: DeployEffect): void {
    const host = this.hosts[node];
    const peer = this.hosts[node === "leader" ? "follower" : "leader"];
    const send = (event: () => DeployEvent) => this.#meetsAt === null && peer.inbox.push(event);
    if (effect.kind === "answer") return void send(() => ({ ...effect, kind: "answered" }));
    const { kind, deployment } = effect;
    host.record = kind === "close" ? null : deployment;
    if (kind === "order") send(() => ({ kind: "ordered", deployment, ...pick(peer) }));
    const [step] = deployment.ahead;
    if (kind === "close" || kind === "order" || step === undefined) return;
    this.hasBegunToLoad ||= step.work === "load" && node === "leader";
    const fails = step.work === this.#failing?.work && step.node === this.#failing.node;
    if (fails) this.#failing = null;
    const stop = fails ? ({ code: "failed", node, subject: "" } as const) : null;
    const parts = partsOf(host, step, deployment);
    const done = fails ? parts.slice(0, -1) : parts;
    host.parts.push(...done, () => this.#post(node, { kind: "worked", stop }));
  }
}

function partsOf(host: SimHost, { work, node }: DeployStep, deployment: Deployment) {
  const write = (files: Files) => [
    () => Object.assign(host, { files: host.files === files ? files : "mixed" }),
    () => Object.assign(host, { files }),
  ];
  const load = () => Object.assign(host, { loaded: host.files });
  if (work === "put") return write("new");
  if (work === "load") return [load, () => {}];
  if (work === "commit") return [() => Object.assign(host, { isCommitted: true })];
  const hasEdit = node === "leader";
  const pids = { pidBefore: 1, pid: host.isRestarted ? 0 : 1 };
  const undo = decideUndo(deployment, { node, hasEdit, isCloned: true, ...pids });
  if (work !== "undo" || undo === "nothing") return [() => {}];
  return [
    () => Object.assign(host, { hasDraft: hasEdit }),
    ...write("old"),
    () => undo === "server" && load(),
  ];
}

function idle(node: Name, hasPeer: boolean): Deployer {
  const peer = node === "leader" ? "follower" : "leader";
  return { node, peer, hasPeer, deployment: null, isWorking: false, pending: null };
}

function pick({ isCommitted }: SimHost) {
  return { isCommitted };
}

/** The revision on which both hosts have ended, with nothing left open. */
function endOf(first: Name, failing: DeployStep | null, faults: readonly Fault[]): Files {
  const world = new World(first, failing);
  world.run(faults);
  const files = world.hosts.follower.isCommitted ? "new" : "old";
  const ends = NODES.map((node) => {
    const { record, state, loaded, isCommitted } = world.hosts[node];
    return [record, state.deployment, world.hosts[node].files, loaded, isCommitted];
  });
  const end = [null, null, files, files, files === "new"];
  const { hasDraft, isRestarted } = world.hosts.leader;
  // The edit is in place, or it is a draft. Only a server that may have loaded it loses it.
  const own = files === "old" && !hasDraft ? [null, null, "new", "old", false] : end;
  const story = JSON.stringify({ first, failing, faults });
  assert.deepEqual(ends, [own, end], story);
  assert.ok(!hasDraft || isRestarted || world.hasBegunToLoad, story);
  return files;
}

function listFaults(fromTurn: number, toTurn: number): readonly Fault[] {
  return Array.from({ length: toTurn - fromTurn }, (_, at) =>
    NODES.flatMap((node) => FAULTS.map((kind) => ({ turn: fromTurn + at, kind, node }))),
  ).flat();
}

for (const first of NODES) {
  suite(`a deployment that begins on the ${first}`, () => {
    const calm = new World(first, null);
    calm.run([]);
    const steps = listSteps(idle("leader", true), first);
    const failing = steps.filter(({ work }) => work !== "prepare" && work !== "leave");

    test("ends on the new revision when nothing fails", () => {
      assert.equal(endOf(first, null, []), "new");
    });

    test("ends on the old revision when a step fails before the follower has committed", () => {
      const ends = failing.map((step) => endOf(first, step, []));
      assert.deepEqual(ends, [...failing.slice(1).map(() => "old"), "new"]);
    });

    test("ends on one whole revision after a fault at any moment", () => {
      const ends = listFaults(0, calm.turns).map((fault) => endOf(first, null, [fault]));
      assert.deepEqual(new Set(ends), new Set(["old", "new"]));
    });

    test("ends on one whole revision after a fault while it goes back", () => {
      for (const step of failing) {
        for (const fault of listFaults(0, calm.turns + 10)) endOf(first, step, [fault]);
      }
    });

    test("ends on one whole revision after a second fault during the recovery", () => {
      for (const one of listFaults(0, calm.turns).filter(({ kind }) => kind === "agent")) {
        for (const two of listFaults(one.turn + 1, one.turn + 7)) endOf(first, null, [one, two]);
      }
    });

    test("leaves the operator's edits alone when a host refuses it", () => {
      const world = new World(first, { work: "prepare", node: "follower" });
      world.run([]);
      const { leader, follower } = world.hosts;
      const found = [leader.files, follower.files, leader.record, follower.record];
      assert.deepEqual(found, ["new", "old", null, null]);
    });
  });
}
