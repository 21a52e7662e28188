/**
 * One host, as a process in a root of its own. It takes calls of the test and messages of the other
 * host as lines of JSON. The application writes from here too, between two messages of `lb-deploy`,
 * so that a seed does not depend on a race within one step.
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { hostname } from "node:os";
import { createInterface } from "node:readline";
import * as disk from "./host-disk.ts";
import { installPrograms, MockServer } from "./mock-server.ts";
import { type Printed, Product } from "./product-adapter.ts";
import type { Site } from "./random-site.ts";
import type { Circumstances, Write } from "./random-steps.ts";

/** From one host to the other. After `lost`, nothing passes until the other one answers `met`. */
export type PeerLine = { readonly kind: "text"; readonly text: string } | { kind: "lost" | "met" };

/** A command that sends more will never end. */
const MESSAGES_MAX = 3000;

export class TestHost {
  readonly #node = hostname() === "ip1" ? "ip1" : "ip2";
  readonly #product: Product;
  #installed: { readonly site: Site; readonly server: MockServer } | null = null;
  #around: Circumstances = { host: "ip1", active: "ip1", fault: null, during: [] };
  #written: disk.Written[] = [];
  #messageCount = 0;
  #hasStruck = false;
  #hasPeer = true;

  constructor() {
    this.#product = new Product({
      node: this.#node,
      server: () => this.#own().server,
      active: () => this.#around.active,
      refusesFiles: () => this.#strikes(({ kind }) => kind === "fails"),
      onMessage: () => this.#countMessage(),
      sendToPeer: (text) => this.#hasPeer && send({ peer: { kind: "text", text } }),
    });
  }

  reinstall(site: Site): void {
    this.#installed?.server.stop();
    this.#installed = { site, server: new MockServer(site) };
    disk.reinstall(site);
    this.#installed.server.restart();
  }

  async init(): Promise<void> {
    const { site, server } = this.#own();
    disk.putSite(site);
    server.restart();
    await this.#product.init(site);
  }

  write(write: Write): disk.Written | null {
    return disk.write(this.#own().site, write);
  }

  switchRelease(number: number): void {
    disk.switchRelease(this.#own().site, number);
  }

  /** Null removes the file. */
  put(path: string, text: string | null): void {
    if (text === null) rmSync(path, { force: true });
    else disk.put(path, text);
  }

  restartServer(): void {
    this.#own().server.restart();
  }

  snapshot(): disk.Snapshot {
    return disk.takeSnapshot();
  }

  /** The texts of the plain copies in the state folder. */
  listKept(): readonly string[] {
    const tops = ["revisions/kept", "removed-files"].map((name) => `${disk.STATE_FOLDER}/${name}`);
    return Object.values(disk.takeSnapshot(tops)).map(({ text }) => text);
  }

  /** Comes before each command, on both hosts. */
  begin(around: Circumstances): void {
    this.#around = around;
    [this.#written, this.#messageCount, this.#hasStruck, this.#hasPeer] = [[], 0, false, true];
    this.#product.startDeployer();
    this.#product.tell({ kind: "peerMet" });
  }

  /** Answers when this host waits for nothing but messages. */
  async readProgress() {
    await untilQuiet();
    return { count: this.#messageCount, isIdle: this.#hasPeer && this.#product.isIdle() };
  }

  end() {
    this.#product.endDeployer();
    return { written: this.#written, hasStruck: this.#hasStruck };
  }

  lbctl(words: readonly string[]): Promise<Printed> {
    return this.#product.lbctl(words);
  }

  beginJoin(): Promise<void> {
    return this.#product.beginJoin();
  }

  serveJoin(): Promise<Printed> {
    return this.#product.serveJoin();
  }

  endJoin(): void {
    this.#product.endJoin();
  }

  hear(line: PeerLine): void {
    if (line.kind === "text") return void (this.#hasPeer && this.#product.tell(line));
    this.#hasPeer = line.kind === "met";
    this.#product.tell({ kind: this.#hasPeer ? "peerMet" : "peerLost" });
    if (this.#hasPeer) return;
    void untilQuiet().then(() => {
      send({ peer: { kind: "met" } });
      this.hear({ kind: "met" });
    });
  }

  #countMessage(): void {
    const count = ++this.#messageCount;
    if (count > MESSAGES_MAX) this.#product.killDeployer();
    for (const write of this.#around.during.filter((one) => one.host === this.#node)) {
      const written = write.at === count ? this.write(write) : null;
      if (written === null) continue;
      const { hasRules } = this.#own().site;
      this.#written.push({ ...written, ...(hasRules && { files: disk.takeSnapshot() }) });
    }
    if (this.#strikes(({ kind, at }) => kind !== "fails" && at === count)) void this.#interrupt();
  }

  async #interrupt(): Promise<void> {
    const kind = this.#around.fault?.kind;
    if (kind === "cancelled") return this.#product.dropClients();
    this.#hasPeer = false;
    if (kind === "crashes") this.#product.killDeployer();
    else setImmediate(() => this.#product.tell({ kind: "peerLost" }));
    await untilQuiet();
    if (kind === "crashes") this.#product.startDeployer();
    send({ peer: { kind: "lost" } });
  }

  /** True once in a command, if its fault is on this host and is due. */
  #strikes(isDue: (fault: NonNullable<Circumstances["fault"]>) => boolean): boolean {
    const { fault } = this.#around;
    if (this.#hasStruck || fault?.host !== this.#node || !isDue(fault)) return false;
    this.#hasStruck = true;
    return true;
  }

  #own() {
    assert.ok(this.#installed !== null, "the host is not installed");
    return this.#installed;
  }
}

/** Waits until no child process, file operation or further turn of the event loop is due. */
async function untilQuiet(): Promise<void> {
  const isWork = (name: string): boolean => /^(?:ProcessWrap|Immediate|FSReq|CloseReq)/.test(name);
  do await new Promise((resolve) => setTimeout(resolve, 1));
  while (process.getActiveResourcesInfo().some(isWork));
}

function send(line: object): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

process.umask(0o022);
installPrograms("/usr/sbin");
const host = new TestHost();
createInterface({ input: process.stdin })
  .on("close", () => process.exit(0))
  .on("line", async (line) => {
    const { peer, id, name, given } = JSON.parse(line);
    if (peer !== undefined) return host.hear(peer);
    send({ id, result: await Object(host)[name](...given) });
  });
