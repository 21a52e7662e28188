import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { monotonicMs, pause, type RunOptions, type RunResult } from "../../lab/index.ts";
import { DrillError } from "../drill-error.ts";
import type { DrillHost, OwnKernel, RunningProcess } from "../drill-pair.ts";
import type { Hypervisor } from "./hypervisor.ts";
import type { RemoteShell } from "./remote-shell.ts";

const BOOT_LIMIT_MS = 600_000;
const ANSWER_LIMIT_MS = 30_000;
const POLL_MS = 1_000;
/** Restarts the machine when a line comes: nothing is stopped, and nothing is written to disk. */
const RESET = "echo ready; read -r _ && exec reboot --force --no-sync --no-wtmp";
const WEDGE_DELAY_S = 2;
const BOOT_ID_FILE = "/proc/sys/kernel/random/boot_id";

/** How a host is reached. */
export interface HostAccess {
  readonly name: string;
  readonly mac: string;
  readonly shell: RemoteShell;
  readonly hypervisor: Hypervisor;
}

/** A host of the Vagrantfile, up when it is made. */
export class VagrantHost implements DrillHost {
  readonly name: string;
  readonly macs: readonly string[];
  readonly #shell: RemoteShell;
  readonly #onChange: () => void;
  readonly #hypervisor: Hypervisor;
  #isUp = true;
  #bootIdBeforeReset = "";

  /** `onChange` is called after each change of `isUp`. */
  constructor({ name, mac, shell, hypervisor }: HostAccess, onChange: () => void) {
    this.name = name;
    this.macs = [mac];
    this.#shell = shell;
    this.#hypervisor = hypervisor;
    this.#onChange = onChange;
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  run(command: string, args: readonly string[] = [], options: RunOptions = {}): Promise<RunResult> {
    return this.#shell.run([command, ...args], options);
  }

  spawn(command: string, args: readonly string[] = [], options: RunOptions = {}): ChildProcess {
    return this.#shell.spawn([command, ...args], options);
  }

  async processes(): Promise<readonly RunningProcess[]> {
    const { stdout } = await this.run("ps", ["-eo", "pid=,comm="]);
    return stdout.split("\n").flatMap((line) => {
      const [, pid, name] = /^\s*(\d+)\s+(\S+)/.exec(line) ?? [];
      return name === undefined ? [] : [{ insidePid: Number(pid), name }];
    });
  }

  async kill(insidePids: readonly number[]): Promise<number> {
    const { startedAt } = await this.run("kill", ["-KILL", ...insidePids.map(String)]);
    return startedAt;
  }

  async deleteAddress(address: string, link: string): Promise<number> {
    const { startedAt } = await this.run("ip", ["addr", "del", address, "dev", link]);
    return startedAt;
  }

  async readFile(path: string): Promise<string | undefined> {
    const { status, stdout } = await this.run("cat", [path]);
    return status === 0 ? stdout : undefined;
  }

  /**
   * The machine ends as it is. The instant is that of the order, and the host counts as down from
   * then on: `vagrant halt` may return only after the peer has taken the address.
   */
  async crash(): Promise<number> {
    const { power } = this.#hypervisor;
    const cut = power ? () => power.off(this.name) : await this.#prepareReset();
    const at = monotonicMs();
    this.#isUp = false;
    this.#onChange();
    await cut();
    return at;
  }

  async boot(): Promise<void> {
    const { power } = this.#hypervisor;
    await this.#shell.close();
    if (power === undefined) return this.#untilBack(this.#bootIdBeforeReset, BOOT_LIMIT_MS);
    await power.on(this.name);
    await this.#setUp(true);
  }

  readonly kernel: OwnKernel = {
    bootId: () => this.#mustReadBootId(),
    wedge: () => this.#wedge(),
    reboot: async () => (await this.run("systemctl", ["reboot"])).startedAt,
    untilBack: (before, limitMs) => this.#untilBack(before, limitMs),
  };

  /** Without a power switch the host resets itself. The login is not part of the figures. */
  async #prepareReset(): Promise<() => Promise<unknown>> {
    this.#bootIdBeforeReset = await this.#mustReadBootId();
    const child = this.spawn("sh", ["-c", RESET], { stdio: ["pipe", "pipe", "ignore"] });
    const { stdin, stdout } = child;
    if (stdin === null || stdout === null) throw new Error("reset: no pipes");
    await Promise.race([once(stdout, "data"), once(child, "exit")]);
    if (child.exitCode !== null) throw new DrillError(`${this.name}: cannot be reset`);
    return () => new Promise((resolve) => stdin.write("\n", resolve));
  }

  /**
   * The kernel panics and stays there. A crash kernel would boot instead, so it goes first. The
   * panic comes a moment after the command has ended, lest the connection keeps it waiting.
   */
  async #wedge(): Promise<number> {
    const script =
      "systemctl stop kdump 2>/dev/null; sysctl -q kernel.panic=0 kernel.sysrq=1 && " +
      `(sleep ${WEDGE_DELAY_S}; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &`;
    const { status, stderr, endedAt } = await this.run("sh", ["-c", script]);
    if (status !== 0) throw new DrillError(`${this.name}: cannot be wedged: ${stderr.trim()}`);
    await pause(endedAt + WEDGE_DELAY_S * 1_000 - monotonicMs());
    const at = monotonicMs();
    await this.#setUp(false);
    return at;
  }

  async #untilBack(before: string, limitMs: number): Promise<void> {
    const end = monotonicMs() + limitMs;
    for (;;) {
      const now = await this.#bootId();
      if (now !== undefined && now !== before) break;
      if (monotonicMs() > end) throw new DrillError(`${this.name}: not back in ${limitMs} ms`);
      if (now === undefined) await this.#shell.close();
      await pause(POLL_MS);
    }
    await this.#setUp(true);
  }

  async #mustReadBootId(): Promise<string> {
    const bootId = await this.#bootId();
    if (bootId === undefined) throw new DrillError(`${this.name}: no answer of ${BOOT_ID_FILE}`);
    return bootId;
  }

  async #bootId(): Promise<string | undefined> {
    const answer = await this.run("cat", [BOOT_ID_FILE], { timeoutMs: ANSWER_LIMIT_MS });
    return answer.status === 0 ? answer.stdout.trim() : undefined;
  }

  async #setUp(isUp: boolean): Promise<void> {
    await this.#shell.close();
    if (isUp) this.#shell.configure(await this.#hypervisor.sshConfig(this.name));
    this.#isUp = isUp;
    this.#onChange();
  }
}
