/**
 * Two hosts that compare a site, in one process. The jobs, the calls and the core's part are real.
 * A host's files are moved to the common path while it works on them.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { adviseCopies, compareHosts } from "../../../agent/core/inspection/index.ts";
import { ComparedSite, type Occasion } from "../../../site/drift/index.ts";
import { type CallPorts, PeerCalls } from "../../../site/drift/peer-calls.ts";
import type { ScanInput } from "../../../site/drift/scan-site.ts";
import { runJob } from "../../../site/drift/site-jobs.ts";
import { type Files, SiteFolder } from "./site-folder.ts";

export type Host = "ip1" | "ip2";
const INSPECTION = { resources: [{ resource: "web", findings: [], facts: [], hasSite: true }] };

export class SitePair {
  readonly site: SiteFolder;
  wallMs = 1_000_000;
  isDeploying = false;
  active: Host = "ip1";
  /** The number of jobs so far. */
  jobCount = 0;
  /** What each host's server names; by default the root `www`. */
  input: (host: Host) => Partial<ScanInput> = () => ({});
  /** False: each comparison scans again, which saves the process that looks for changes. */
  isWatching = true;
  #current: Host | null = null;
  readonly #disks: SiteFolder;
  readonly #hosts: Record<Host, ComparedSite>;

  constructor(parent?: string) {
    [this.site, this.#disks] = [new SiteFolder(parent), new SiteFolder(parent)];
    this.#hosts = { ip1: this.#open("ip1"), ip2: this.#open("ip2") };
    this.put("both", { "conf/main.conf": "" });
  }

  put(where: Host | "both", files: Files): void {
    for (const host of where === "both" ? (["ip1", "ip2"] as const) : [where])
      this.on(host, () => this.site.put(files));
  }

  on<Result>(host: Host, work: () => Result): Result {
    const former = this.switchTo(host);
    try {
      return work();
    } finally {
      this.switchTo(former);
    }
  }

  /** Puts a host's files at the common path. Returns the host whose files were there. */
  switchTo(host: Host | null): Host | null {
    const former = this.#current;
    if (former !== null) renameSync(this.site.top, this.#diskOf(former));
    if (host !== null) {
      mkdirSync(this.#diskOf(host), { recursive: true });
      renameSync(this.#diskOf(host), this.site.top);
    }
    this.#current = host;
    return former;
  }

  /** Copies a host's files and state. The result reverts the host to that copy. */
  takeSnapshot(host: Host): () => void {
    const folders = [this.#diskOf(host), this.stateFolder(host)];
    for (const folder of folders) {
      rmSync(`${folder}.snapshot`, { recursive: true, force: true });
      cpSync(folder, `${folder}.snapshot`, { recursive: true, verbatimSymlinks: true });
    }
    return () => {
      for (const folder of folders) {
        rmSync(folder, { recursive: true });
        renameSync(`${folder}.snapshot`, folder);
      }
      this.restart(host);
    };
  }

  stateFolder(host: Host): string {
    return this.#disks.at(`state-${host}`);
  }

  restart(host: Host, { losesState = false } = {}): void {
    if (losesState) rmSync(this.stateFolder(host), { recursive: true });
    this.#hosts[host] = this.#open(host);
  }

  /** Compares on both hosts, and returns what ip1 says, with short paths, and ip2's report. */
  async compare(occasion: Occasion = "asked") {
    const peerReport = await this.#hosts.ip2.compare(occasion);
    const report = await this.#hosts.ip1.compare(occasion);
    const all = compareHosts({
      here: INSPECTION,
      there: INSPECTION,
      sites: [report],
      declared: "",
    });
    const facts = { nodes: { here: "ip1", there: "ip2" }, report, canDeploy: true, broken: [] };
    const remedies = adviseCopies(all.differences, facts);
    const { short } = this.site;
    return {
      ...{ report, peerReport, remedies },
      warnings: remedies.map(({ text }) => short(text)),
      listed: all.listed.map(({ name, reason }) => short(`${name} ${reason}`)),
      uncompared: all.uncompared.map(({ name, reason }) => short(`${name} ${reason}`)),
    };
  }

  /** Runs advice with the real rsync. The other host is a mount namespace, with its own files. */
  follow(advice: string): void {
    const [, host, command = ""] = /^on (\w+): (.*)$/s.exec(advice) ?? [];
    assert.ok(host === "ip1" || host === "ip2", advice);
    const shell = this.#disks.at("ssh");
    const { top } = this.site;
    const enter = `mount --bind ${this.#disks.top}/$0${top} ${top} && eval "$*"`;
    writeFileSync(shell, `#!/bin/sh\nexec unshare --mount sh -c '${enter}' "$@"\n`, {
      mode: 0o755,
    });
    const local = command.replaceAll(this.stateFolder("ip1"), this.stateFolder(host));
    const env = { ...process.env, RSYNC_RSH: shell };
    this.on(host, () => execFileSync("sh", ["-c", local], { env, stdio: "pipe" }));
  }

  remove(): void {
    this.site.remove();
    this.#disks.remove();
  }

  #diskOf(host: Host): string {
    return join(this.#disks.at(host), this.site.top);
  }

  #open(host: Host): ComparedSite {
    const answer = (input: string): string => {
      const job = JSON.parse(input);
      this.jobCount += 1;
      return JSON.stringify(runJob(job, this.wallMs));
    };
    const peer = (): ComparedSite => this.#hosts[host === "ip1" ? "ip2" : "ip1"];
    const portsTo = (other: () => PeerCalls): CallPorts => ({
      send: (text) => {
        other().take(text);
        return true;
      },
      onDropped: assert.fail,
    });
    const caller: PeerCalls = new PeerCalls(
      portsTo(() => callee),
      () => assert.fail("no call"),
    );
    const callee = new PeerCalls(
      portsTo(() => caller),
      (call) => peer().serve(call),
    );
    return new ComparedSite("web", {
      stateFolder: this.stateFolder(host),
      program: ["lb-site"],
      isDeploying: () => this.isDeploying,
      listServing: () => [host === this.active ? "here" : "there"],
      wallMs: () => this.wallMs,
      calls: caller,
      describe: async () => ({
        ...{ source: this.site.source({ www: "root" }), mounts: [], hostNames: ["ip1", "ip2"] },
        ...this.input(host),
      }),
      run: async (command, args, { input }) => {
        const watch = () => (this.isWatching ? execFileSync(command, args).toString() : "");
        const run = () => (input ? answer(input) : watch());
        return { kind: "exited", status: 0, stdout: this.on(host, run), stderr: "" };
      },
    });
  }
}
