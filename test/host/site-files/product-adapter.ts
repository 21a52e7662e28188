/**
 * All that this test knows of the product. `lbctl` and `lb-deploy` are real, and run in this
 * process. The agent between them is a mock, and so is the process of nginx. Of `init` and `join`
 * only the parts run that touch the files of the site.
 */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import timers from "node:timers/promises";
import { applyChanges } from "../../../agent/core/configuration/index.ts";
import {
  DEPLOY_SOCKET,
  type DeployedServer,
  type FromDeployer,
  REVISIONS_FOLDER,
  type ToDeployer,
} from "../../../agent/core/deployment/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  type Cib,
  type ClusterStatus,
  emptyCib,
  listPrimitives,
  NO_NOTES,
  type Primitive,
} from "../../../agent/core/model/index.ts";
import { CIB_FILE, sealCib } from "../../../agent/wire/index.ts";
import { JOIN_HOLD } from "../../../base/index.ts";
import type { AgentClient } from "../../../ctl/agent-client/connect.ts";
import { Call } from "../../../ctl/commands/call.ts";
import { joinWith } from "../../../ctl/commands/cluster/join-cluster.ts";
import { hasCluster } from "../../../ctl/host/cluster-texts.ts";
import { awaitJoin, JOIN_ATTRIBUTE } from "../../../ctl/init/await-join.ts";
import { BROUGHT, noteBegun, noteEnded, topOf } from "../../../ctl/init/change-record.ts";
import { listServers } from "../../../ctl/init/read-pair.ts";
import { listCopied } from "../../../ctl/init/recipe.ts";
import { readPaths } from "../../../ctl/paths.ts";
import { runProgram } from "../../../ctl/program.ts";
import type { Session } from "../../../ctl/session.ts";
import { NGINX_AGENT } from "../../../resource-agents/nginx/index.ts";
import { openServer, RevisionStore, serveDeployments } from "../../../site/deploy/index.ts";
import { surveyInPlace } from "../../../site/deploy/staged-survey.ts";
import { CLUSTER_TEXT } from "../../support/ctl/cluster-folder.ts";
import { EXAMPLE_STATUS } from "../../support/ctl/example-status.ts";
import { NOBODY } from "../../support/ctl/run-with-agent.ts";
import { put, SHARED } from "./host-disk.ts";
import type { MockServer } from "./mock-server.ts";
import type { Site } from "./random-site.ts";
import { HOSTS, type Host, otherOf } from "./random-steps.ts";

const PATHS = readPaths({});
const TEXTS = { config: CLUSTER_TEXT, authkey: `${"0f".repeat(32)}\n` };
const CIB = `${SHARED}/cib.json`;
const ID = "web";

/** The host around the product. */
export interface Surroundings {
  readonly node: Host;
  readonly server: () => MockServer;
  readonly active: () => Host;
  /** True if the server refuses to load its files this time. */
  readonly refusesFiles: () => boolean;
  /** Called before each message of `lb-deploy` is handled. */
  readonly onMessage: () => void;
  readonly sendToPeer: (text: string) => void;
}

export interface Printed {
  readonly status: number;
  readonly output: string;
}

export class Product {
  readonly #host: Surroundings;
  readonly #clients = new Set<Socket>();
  #socket: Server | null = null;
  #isRunning = false;
  #isIdle = false;
  /** The timer with which `lb-deploy` finds that it is idle. */
  #tick = (): void => {};
  /** The join attribute of this node; null: no join is under way. */
  #joinAnswer: string | null = null;

  constructor(host: Surroundings) {
    this.#host = host;
    // The waits are for servers and agents, which are mocks.
    Object.assign(timers, { setTimeout: () => timers.setImmediate() });
    Object.assign(process, { send: (line: string) => this.#receive(JSON.parse(line)) });
    Object.assign(NGINX_AGENT, {
      watches: async () => [{ kind: "process", pid: host.server().pid }],
      checkReadiness: async () => [],
      describeServed: async () => null,
      describeLoaded: async () => null,
    });
  }

  /** What `lbctl init` leaves on the first host. */
  async init({ server, configs, included, restarts }: Site): Promise<void> {
    const ofUnit = { ports: "8080", config: configs[0], deploy_restart: String(restarts) };
    const child: Primitive = {
      ...{ kind: "primitive", id: ID, meta: {}, operations: [] },
      agent:
        server === "unit"
          ? { standard: "systemd", provider: null, type: "shop" }
          : { standard: "ocf", provider: "heartbeat", type: "nginx" },
      parameters: { deploy_include: included.join(" "), ...(server === "unit" && ofUnit) },
    };
    writeCib({ ...emptyCib(HOSTS), resources: [{ kind: "clone", id: "all", meta: {}, child }] });
    await joinWith(new Call(this.#openSession([]), {}), TEXTS);
  }

  /** The joining host's part before it gets the files. */
  async beginJoin(): Promise<void> {
    if (!hasCluster(PATHS.etc)) await joinWith(new Call(this.#openSession([]), {}), TEXTS);
    const rest = { statusFile: "", needs: [], certificates: [], ports: [], bindsAddress: false };
    const copied = listCopied(listServers(readCib()).map((one) => ({ ...one, ...rest })));
    noteBegun(PATHS, { key: BROUGHT, files: [...new Set(copied.map(topOf))] });
  }

  endJoin(): void {
    noteEnded(PATHS, BROUGHT);
  }

  /** The first host's part of a join. */
  async serveJoin(): Promise<Printed> {
    const lines: string[] = [];
    this.#joinAnswer = "";
    // It would wait for another attempt after a failure.
    const ended = await awaitJoin(this.#openSession(lines)).catch((error: unknown) => error);
    this.#joinAnswer = null;
    if (ended !== undefined && ended !== JOIN_FAILED) throw ended;
    return { status: ended === undefined ? 0 : 1, output: lines.join("\n") };
  }

  async lbctl(words: readonly string[]): Promise<Printed> {
    if (hasCluster(PATHS.etc)) put(`${PATHS.lib}/${CIB_FILE}`, sealCib(readCib(), NO_NOTES));
    const lines: string[] = [];
    const status = await runProgram(words, this.#openSession(lines));
    return { status, output: lines.join("\n") };
  }

  /** Starts `lb-deploy`, as the agent does for each command and after a crash. */
  startDeployer(): void {
    const { node } = this.#host;
    for (const event of ["message", "disconnect"]) process.removeAllListeners(event);
    this.#isRunning = true;
    const { setInterval } = globalThis;
    const keepTick = (tick: () => void): void => {
      this.#tick = tick;
    };
    Object.assign(globalThis, { setInterval: keepTick });
    const places = { stateFolder: PATHS.lib, runFolder: PATHS.run };
    const closed = [PATHS.lib, PATHS.etc, PATHS.run];
    const own = { node, store: openStore(), closed, ...places };
    serveDeployments({
      ...{ ...own, peer: otherOf(node) },
      // A mock of the overlays. No checkout changes the paths that the configuration names.
      testStaged: async (described, { layout }, { isSurvey } = {}) => {
        if (!isSurvey || layout === undefined) return "";
        const server = await openServer(described, own);
        return JSON.stringify(await surveyInPlace(own, server, { described, layout }));
      },
    });
    Object.assign(globalThis, { setInterval });
    this.#socket = createServer((client) => {
      this.#clients.add(client.once("close", () => this.#clients.delete(client)));
      this.tell({ kind: "client" }, client);
    }).listen(`${PATHS.run}/${DEPLOY_SOCKET}`);
  }

  /** `lb-deploy` gets no further answer, so it stops at its next question. */
  killDeployer(): void {
    this.#isRunning = false;
    this.#socket?.close();
    this.dropClients();
  }

  /** The end of an idle `lb-deploy`. */
  endDeployer(): void {
    this.killDeployer();
    openStore().sweep();
  }

  /** To `lb-deploy` this is a client that has gone. */
  dropClients(): void {
    for (const client of this.#clients) {
      client.emit("end");
      client.destroy();
    }
  }

  isIdle(): boolean {
    this.#isIdle = false;
    this.#tick();
    return this.#isIdle;
  }

  tell(message: ToDeployer, client?: Socket): void {
    if (this.#isRunning) process.emit("message", JSON.stringify(message), client);
  }

  #receive(message: FromDeployer): void {
    // A plain throw could end as the failure of a step, which many seeds expect.
    if (message.kind === "dropped") process.nextTick(() => assert.fail(message.problem));
    if (this.#isRunning && message.kind !== "idle") this.#host.onMessage();
    if (!this.#isRunning) return;
    if (message.kind === "idle") this.#isIdle = true;
    if (message.kind === "text") this.#host.sendToPeer(message.text);
    if (message.kind !== "describe" && message.kind !== "request") return;
    const reply = message.kind === "describe" ? this.#describe() : this.#answer(message.request);
    setImmediate(() => this.tell({ kind: "reply", id: message.id, reply }));
  }

  #describe(): DeployedServer | null {
    const [server] = listPrimitives(readCib());
    if (server === undefined) return null;
    const { agent, parameters } = server;
    return {
      order: {
        ...{ resource: ID, agent, parameters, operation: "monitor", digest: "", onFail: "restart" },
        ...{ intervalMs: 0, timeoutMs: 0, checkLevel: 0, expectedStatus: null },
      },
      ...{ peerIs: "member", isSettled: true, isBusy: false, isCloned: true, runsOn: HOSTS },
      ...{ addresses: [], holders: [this.#host.active()], handsOver: true, paths: [], ignored: [] },
      protectsEdits: true,
    };
  }

  #answer(request: ApiRequest): ApiReply {
    if (request.kind === "getStatus") return { kind: "status", status: this.#status() };
    if (request.kind === "stepAside")
      return { kind: "aside", progress: { phase: "aside", reason: "", text: "", connections: 0 } };
    if (request.kind === "command") {
      if (this.#host.refusesFiles())
        return { kind: "failed", text: "the server refuses its files" };
      if (request.command.kind === "reloadResource") this.#host.server().reload();
      else this.#host.server().restart();
    }
    return { kind: "done", notes: [] };
  }

  #status(): ClusterStatus {
    const { node } = this.#host;
    const nodes = EXAMPLE_STATUS.nodes.map((one, at) => {
      const name = HOSTS[at] ?? "";
      const attribute = name === node ? (this.#joinAnswer ?? "") : "join-1";
      return { ...one, name, attributes: { [JOIN_ATTRIBUTE]: attribute } };
    });
    const resources = EXAMPLE_STATUS.resources.slice(0, 1).map((one) => ({ ...one, id: ID }));
    return { ...EXAMPLE_STATUS, localNode: node, dc: node, nodes, resources };
  }

  #openSession(lines: string[]): Session {
    const hold = { id: `${JOIN_HOLD}address-on-${this.#host.node}` };
    const agent: AgentClient = {
      ...NOBODY,
      getStatus: async () => {
        if (/^join-1 (?!working)/.test(this.#joinAnswer ?? "")) throw JOIN_FAILED;
        return this.#status();
      },
      getCib: async () => ({
        ...readCib(),
        constraints: this.#joinAnswer === null ? [] : [Object(hold)],
      }),
      runCommand: async (command) => {
        if (command.kind === "setTransientAttributes")
          this.#joinAnswer = command.values[JOIN_ATTRIBUTE] ?? "";
        return [];
      },
      apply: (changes) => {
        const stamp = { by: "test", atWallMs: 0 };
        const result = applyChanges(readCib(), changes, { nodes: HOSTS, stamp });
        if (result.kind === "changed") writeCib(result.cib);
        return NOBODY.apply(changes);
      },
    };
    const say = (text: string): void => void lines.push(text);
    const withAgent: Session["withAgent"] = (use) => use(agent);
    return {
      ...{ paths: PATHS, terminal: { out: say, err: say, data: say }, withAgent },
      runProgram: (words, given) => runProgram(words, { ...given, withAgent }),
    };
  }
}

const JOIN_FAILED = new Error("the join has failed");

function openStore(): RevisionStore {
  return new RevisionStore(`${PATHS.lib}/${REVISIONS_FOLDER}`);
}

function readCib(): Cib {
  return JSON.parse(fs.readFileSync(CIB, "utf8"));
}

function writeCib(cib: Cib): void {
  put(CIB, JSON.stringify(cib));
}
