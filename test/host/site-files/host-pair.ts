/** Two hosts as processes. Each has its own network and its own root, on a tmpfs. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { buildSync } from "esbuild";
import { HOST_MARK, SHARED } from "./host-disk.ts";
import type { TestHost } from "./host-program.ts";
import { HOSTS, type Host, otherOf } from "./random-steps.ts";

/**
 * Gives the next network namespace a small table of sockets. Each look at /proc/net/tcp would
 * otherwise walk that of the whole machine. Kernels before 6.1 lack the setting.
 */
const SMALL_TABLE = `setting=/proc/sys/net/ipv4/tcp_child_ehash_entries
if [ -w $setting ]; then echo 128 >$setting; fi
exec unshare --mount --net --uts "$@"`;
/** Arguments: the folder of the pair, the host's name and address, and Node.js. */
const ENTER = `set -e
hostname "$2"; ip link set lo up; ip address add "$3/24" dev lo
mount -t tmpfs -o mode=755 tmpfs "$1/root"; cd "$1/root"
mkdir -p usr/sbin tmp; touch node .${HOST_MARK}
for one in usr/bin usr/lib usr/lib64 usr/share; do
  if [ -d "/$one" ]; then mkdir "$one"; mount --bind -o ro "/$one" "$one"; fi
done
for one in bin lib lib64; do ln -s "usr/$one" "$one"; done
for one in dev proc; do mkdir "$one"; mount --rbind "/$one" "$one"; done
mkdir .${SHARED}; mount --bind "$1/shared" .${SHARED}; mount --bind -o ro "$4" node
flags="--single-threaded-gc --max-semi-space-size=16 --always-sparkplug"
exec chroot . /usr/bin/env -i PATH=/usr/sbin /node $flags ${SHARED}/host.cjs`;

/** A round ends only when both hosts have nothing to do, so a busy machine adds no silent one. */
const SILENT_ROUNDS_MAX = 30;
const ROUND_MS = 200;

type Result<Name extends keyof TestHost> = Awaited<ReturnType<TestHost[Name]>>;

export class HostPair {
  readonly #folder = mkdtempSync(join(tmpdir(), "site-files-"));
  #hosts: Record<Host, HostProcess>;

  constructor() {
    mkdirSync(join(this.#folder, "root"));
    // `lbctl` starts the `lb-deploy.cjs` beside itself for a backup and a restore.
    buildSync({
      absWorkingDir: import.meta.dirname,
      entryPoints: { host: "host-program.ts", "lb-deploy": "../../../site/deploy-program.ts" },
      ...{ bundle: true, platform: "node", format: "cjs", logLevel: "error" },
      ...{ outdir: join(this.#folder, "shared"), outExtension: { ".js": ".cjs" } },
    });
    this.#hosts = this.#start();
  }

  /** Calls a method of a host. Rejects if the host's process ends. */
  call<Name extends keyof TestHost>(
    host: Host,
    name: Name,
    ...given: Parameters<TestHost[Name]>
  ): Promise<Result<Name>> {
    return this.#hosts[host].call(name, given);
  }

  async callBoth<Name extends keyof TestHost>(name: Name, ...given: Parameters<TestHost[Name]>) {
    const [ip1, ip2] = await Promise.all([
      this.call("ip1", name, ...given),
      this.call("ip2", name, ...given),
    ]);
    return { ip1, ip2 };
  }

  /** Waits for a command, and until both hosts have finished or undone its work. */
  async untilDone<Value>(command: Promise<Value>): Promise<Value> {
    const ended = command.then(() => true);
    for (let [former, sameCount] = ["", 0]; sameCount < SILENT_ROUNDS_MAX; ) {
      const hasEnded = await Promise.race([ended, sleep(ROUND_MS, false, { ref: false })]);
      const progress = await this.callBoth("readProgress");
      const now = JSON.stringify(progress);
      if (hasEnded && now === former && HOSTS.every((host) => progress[host].isIdle))
        return command;
      [former, sameCount] = [now, now === former ? sameCount + 1 : 0];
    }
    throw new Error("the command or its deployment waits for a message that will not come");
  }

  /** New hosts, after an exception has ended one, or a command that never ends. */
  async restart(): Promise<void> {
    await this.#stop();
    this.#hosts = this.#start();
  }

  async close(): Promise<void> {
    await this.#stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #start(): Record<Host, HostProcess> {
    const start = (host: Host) =>
      new HostProcess(this.#folder, host, (line) => this.#hosts[otherOf(host)].send(line));
    return { ip1: start("ip1"), ip2: start("ip2") };
  }

  async #stop(): Promise<void> {
    await Promise.all(HOSTS.map((host) => this.#hosts[host].close()));
  }
}

class HostProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<Error>;
  readonly #calls = new Map<number, (line: string) => void>();
  #lastId = 0;

  constructor(folder: string, host: Host, toPeer: (line: string) => void) {
    const address = `192.0.2.${HOSTS.indexOf(host) + 1}`;
    const words = ["sh", "-c", ENTER, "sh", folder, host, address, process.execPath];
    this.#child = spawn("unshare", ["--net", "sh", "-c", SMALL_TABLE, "sh", ...words]);
    let errors = "";
    this.#child.stderr.on("data", (text) => {
      errors += text;
    });
    // The end of the process is reported by the call that waits for it.
    this.#child.stdin.on("error", () => {});
    this.#ended = once(this.#child, "close").then(() => new Error(`${host} has ended: ${errors}`));
    createInterface({ input: this.#child.stdout }).on("line", (line) =>
      line.startsWith('{"peer"') ? toPeer(line) : this.#calls.get(Number(/\d+/.exec(line)))?.(line),
    );
  }

  send(line: string): void {
    this.#child.stdin.write(`${line}\n`);
  }

  call<Value>(name: string, given: readonly unknown[]): Promise<Value> {
    const id = ++this.#lastId;
    this.send(JSON.stringify({ id, name, given }));
    return new Promise<Value>((resolve, reject) => {
      this.#calls.set(id, (line) => resolve(JSON.parse(line).result));
      void this.#ended.then(reject);
    }).finally(() => this.#calls.delete(id));
  }

  async close(): Promise<void> {
    this.#child.stdin.end();
    await this.#ended;
  }
}
