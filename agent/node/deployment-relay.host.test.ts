// It needs flock, which quick tests do not have.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { setup, suite, teardown, test } from "mocha";
import { askDeployer } from "../../proto/ask-deployer.ts";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { initialAgent } from "../core/agent/index.ts";
import { DEPLOY_SOCKET } from "../core/deployment/index.ts";
import { BACKEND_ORDERS_PREFIX, type MessagePacket } from "../core/model/index.ts";
import type { LogEvent } from "../shell/event-log.ts";
import { DeploymentRelay } from "./deployment-relay.ts";
import { SideChannel } from "./side-channel.ts";

suite("the relay to lb-deploy", () => {
  let folder: SiteFolder;
  let relay: DeploymentRelay;
  const askTwice = async (program: string) => {
    folder.put({ "lb-deploy.cjs": program });
    await relay.open();
    return Promise.all([1, 2].map(() => askDeployer(folder.at(DEPLOY_SOCKET), {})));
  };

  setup(() => {
    folder = new SiteFolder();
    const { top } = folder;
    const state = initialAgent(EXAMPLE_START, 0, 0);
    relay = new DeploymentRelay({
      ...{ stateFolder: top, runFolder: top, configFolder: top, programFolder: top },
      ...{ log: Object({ write: assert.fail }), state: () => state, handle: () => assert.fail() },
      ...{ backends() {}, send() {}, onProbing() {} },
    });
  });
  teardown(() => {
    relay.close();
    folder.remove();
  });

  test("hands each client over", async () => {
    const program = `let left = 2;
      process.on("message", (_, socket) => socket?.end("7\\n", () => --left || process.exit()));`;
    assert.deepEqual(await askTwice(program), [7, 7]);
  });

  test("lets no client wait for a process that has ended before it took them", async () => {
    assert.deepEqual(await askTwice('process.kill(process.pid, "SIGKILL")'), [null, null]);
  });
});

suite("malformed texts on the channel of deployments", () => {
  /** Finds each text malformed, and tells the peer what it has heard once it has met it again. */
  const PROGRAM = `const heard = [];
    const say = (said) => process.send(JSON.stringify(said));
    process.on("message", (line) => {
      const { kind, text } = JSON.parse(line);
      heard.push(kind);
      if (text === ".bad") say({ kind: "dropped", problem: "a bad text" });
      if (kind !== "peerMet" || heard.length === 1) return;
      say({ kind: "text", text: heard.join() });
      process.disconnect();
    });`;
  let folder: SiteFolder;

  function openPair(damage = (packet: MessagePacket) => packet) {
    const [problems, merged, texts]: [unknown[], unknown[], string[]] = [[], [], []];
    const events = new EventEmitter();
    const { top } = folder;
    const ends = { ring: { representative: 1, seq: 1 }, ownIncarnation: "a", peerIncarnation: "a" };
    const state = { ...initialAgent(EXAMPLE_START, 0, 0), channel: Object({ ends }) };
    const write = ({ event, fields }: LogEvent) => problems.push(`${event} ${fields["problem"]}`);
    const relay: DeploymentRelay = new DeploymentRelay({
      ...{ stateFolder: top, runFolder: top, configFolder: top, programFolder: top },
      ...{ log: Object({ write }), state: () => state, handle: () => assert.fail() },
      backends: (use) => use({ share() {}, merge: (orders) => merged.push(orders) }),
      send: (packet) => setImmediate(() => peer.take(packet)),
      onProbing() {},
    });
    const peer = new SideChannel("deployments", {
      send: (packet) => relay.take(damage(packet)),
      deliver: (text) => texts.push(text) === 2 && events.emit("told"),
      log: () => assert.fail(),
    });
    relay.noteTurn();
    peer.follow(ends);
    return { peer, problems, merged, texts, told: once(events, "told") };
  }

  setup(() => {
    folder = new SiteFolder();
    folder.put({ "lb-deploy.cjs": PROGRAM });
  });
  teardown(() => folder.remove());

  test("orders for backends are dropped, and later ones keep their further members", () => {
    const { peer, problems, merged } = openPair();
    const order = { resource: "lb", name: "a/b", mode: "maint", count: 1, node: "ip2", newer: 1 };
    for (const orders of ["[", "[null]", JSON.stringify([order])])
      peer.send(`${BACKEND_ORDERS_PREFIX}${orders}}`);
    const problem = "peerTextDropped deployments: orders for backends in a wrong form";
    assert.deepEqual([problems, merged], [[problem, problem], [[order]]]);
  });

  test("after one that lb-deploy drops, both hosts lose each other and meet again", async () => {
    const { peer, problems, texts, told } = openPair();
    peer.send(".bad");
    await told;
    assert.deepEqual(problems, ["peerTextDropped deployments: a bad text"]);
    assert.deepEqual(texts.slice(0, 2), ["!", "peerMet,text,peerLost,peerLost,peerMet"]);
  });

  test("so they do after one with wrong fragments", async () => {
    const { peer, problems, texts, told } = openPair((packet) =>
      packet.sequence === 2 ? { ...packet, bytes: Uint8Array.of(255) } : packet,
    );
    for (const text of ["+first", ".second"]) peer.send(text);
    await told;
    assert.deepEqual(problems, ["peerTextDropped deployments: a text that is not UTF-8"]);
    assert.deepEqual(texts.slice(0, 2), ["!", "peerMet,text,peerLost,peerLost,peerMet"]);
  });
});
