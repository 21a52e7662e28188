/**
 * A host for the conformance tests: a network namespace of its own, with a second one as its link.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { buildSync } from "esbuild";
import { addMachineEtc, writeNames } from "../../lab/host-etc.ts";
import { RESET_NETWORK } from "../../lab/init-script.ts";
import type { ActorReply, ActorRequest } from "./actor.ts";

const ACTION_TIMEOUT_MS = 60_000;
/**
 * Longest time of an action that waits neither for its time limit nor for a client that never asks.
 */
export const SOON_MS = 30_000;
/** `ip netns exec` has made a mount namespace: nobody else sees these mounts. */
const ON_OWN_DISK = 'mount -n --bind "$0/run" /run; mount -n --bind "$0/etc" /etc; exec "$@"';
let hostsMade = 0;

/** The fields of a request that differ from their defaults. */
export type ActionOptions = Partial<Omit<ActorRequest, "agent" | "action">>;

/**
 * Two namespaces joined by eth0: `host`, where the agents run (10.99.0.1/24, fd99::1/64), and
 * `peer` (10.99.0.2/24, fd99::2/64). The host has /etc and /run of its own. `close` ends and
 * removes all of it.
 */
export class TestHost {
  readonly folder: string;
  readonly hostName: string;
  readonly peerName: string;
  /** The folder that is /etc on the host. */
  readonly etc: string;
  /** Arguments of `ip` that run the words after them on the host. */
  readonly enter: readonly string[];
  readonly #disk = mkdtempSync(join(tmpdir(), "lb-conformance-disk-"));
  readonly #actor: ChildProcess;
  readonly #replies: Interface;
  #waiting: ((reply: ActorReply) => void) | null = null;

  constructor() {
    requireRoot();
    hostsMade += 1;
    this.folder = mkdtempSync(join(tmpdir(), "lb-conformance-"));
    this.hostName = `lbra-${process.pid}-${hostsMade}-h`;
    this.peerName = `lbra-${process.pid}-${hostsMade}-p`;
    this.etc = join(this.#disk, "etc");
    writeNames(this.etc, hostname(), [{ name: hostname(), address: "127.0.1.1" }]);
    addMachineEtc(this.etc);
    mkdirSync(join(this.#disk, "run", "lock"), { recursive: true });
    this.enter = ["netns", "exec", this.hostName, "sh", "-ec", ON_OWN_DISK, this.#disk];
    this.#makeLink();
    const actor = bundle("test/host/conformance/actor.ts", join(this.folder, "actor.cjs"));
    this.#actor = spawn("ip", [...this.enter, process.execPath, actor], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    if (this.#actor.stdout === null) throw new Error("actor without standard output");
    this.#replies = createInterface({ input: this.#actor.stdout });
    this.#replies.on("line", (line) => {
      const reply: ActorReply = JSON.parse(line);
      this.#waiting?.(reply);
    });
  }

  /** Runs one action in the host's namespace. One at a time. */
  act(agent: string, action: string, options: ActionOptions = {}): Promise<ActorReply> {
    const request: ActorRequest = {
      agent,
      action,
      parameters: {},
      isProbe: false,
      checkLevel: 0,
      timeoutMs: ACTION_TIMEOUT_MS,
      runFolder: this.folder,
      isExternal: false,
      ...options,
    };
    return new Promise((resolve) => {
      this.#waiting = resolve;
      this.#actor.stdin?.write(`${JSON.stringify(request)}\n`);
    });
  }

  /** Runs a command in the host's namespace; its standard output. Throws when it fails. */
  command(...words: readonly string[]): string {
    return run("ip", [...this.enter, ...words]);
  }

  /** The same in the peer's namespace. */
  peerCommand(...words: readonly string[]): string {
    return run("ip", ["netns", "exec", this.peerName, ...words]);
  }

  /** Process ids of all that runs in the host's namespace. */
  processes(): number[] {
    const text = run("ip", ["netns", "pids", this.hostName]).trim();
    return text === "" ? [] : text.split(/\s+/).map(Number);
  }

  /**
   * Runs a shell command that sees files as the agents do: what it mounts, only they and the
   * commands that they run see.
   */
  mountCommand(command: string): string {
    return run("nsenter", ["-t", String(this.#actor.pid), "-m", "sh", "-c", command]);
  }

  close(): void {
    this.#replies.close();
    this.#actor.stdin?.end();
    this.#actor.kill("SIGKILL");
    run("ip", ["netns", "del", this.hostName]);
    run("ip", ["netns", "del", this.peerName]);
    for (const path of [this.folder, this.#disk]) rmSync(path, { recursive: true, force: true });
  }

  #makeLink(): void {
    for (const name of [this.hostName, this.peerName]) {
      run("ip", ["netns", "add", name]);
      run("ip", ["netns", "exec", name, "sh", "-ec", RESET_NETWORK]);
    }
    const peer = ["peer", "name", "eth0", "netns", this.peerName];
    run("ip", ["link", "add", "eth0", "netns", this.hostName, "type", "veth", ...peer]);
    for (const [index, name] of [this.hostName, this.peerName].entries()) {
      run("ip", ["-n", name, "link", "set", "lo", "up"]);
      run("ip", ["-n", name, "link", "set", "eth0", "up"]);
      run("ip", ["-n", name, "addr", "add", `10.99.0.${index + 1}/24`, "dev", "eth0"]);
      run("ip", ["-n", name, "addr", "add", `fd99::${index + 1}/64`, "dev", "eth0", "nodad"]);
    }
  }
}

/** Bundles a program as scripts/build.mjs does; the bundle's path. */
export function bundle(entry: string, outfile: string): string {
  buildSync({
    entryPoints: [entry],
    outfile,
    bundle: true,
    platform: "node",
    target: "node20",
    format: "cjs",
    logLevel: "error",
  });
  return outfile;
}

function requireRoot(): void {
  if (process.getuid?.() !== 0) {
    throw new Error("the conformance tests make network namespaces: run them as root");
  }
}

function run(command: string, args: readonly string[]): string {
  return execFileSync(command, args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
}
