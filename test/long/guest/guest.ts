import type { ChildProcess } from "node:child_process";
import { appendFileSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { cpus } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { monotonicMs, pause } from "../../lab/clock.ts";
import {
  endChild,
  mustRun,
  type RunOptions,
  type RunResult,
  runCommand,
  startCommand,
} from "../../lab/run-command.ts";
import { BRIDGE, type NAMES } from "../systemd/two-machines.ts";

/** The words for QEMU that give a machine one watchdog, by the name of its driver. */
const BOARDS = {
  // As libvirt has it: without this the chipset ignores its own timer.
  itco: ["-machine", "q35", "-global", "ICH9-LPC.noreboot=off"],
  i6300esb: ["-machine", "pc", "-device", "i6300esb"],
  // For a slow clock, by which the kernel would feed a watchdog too late.
  none: ["-machine", "pc"],
} as const;
export type Board = keyof typeof BOARDS;

/** For what waits for an event in the guest. */
export const LIMIT_MS = 1_800_000;
const KERNEL_WORDS = "root=/dev/vda rw net.ifnames=0 console=ttyS0 quiet security=selinux";
const SAVING_WORDS = "mitigations=off systemd.ssh_auto=no modprobe.blacklist=kvm_amd,i2c_i801";
/** QEMU 7.2 can corrupt the flags in cmpxchg16b, which the kernel's allocator would use. */
const EMULATOR_WORDS = "clearcpuid=cx16";

interface GuestOptions {
  /**
   * Its clock runs so many times slower, so that the product's time limits fit an emulated
   * processor. Both hosts of a pair need the same value.
   */
  readonly slowness?: number;
  /** True: what it writes to its disk ends with it. */
  readonly isTemporary?: boolean;
}

/** A host with a kernel of its own, emulated, from the files of make-disk.sh. A reset ends it. */
export class Guest {
  readonly name: string;
  readonly address: string;
  /** The board that runs; null while the guest is down. */
  board: Board | null = null;
  /** Time at which it went down last. */
  endedAt = 0;
  readonly #work: string;
  readonly #options: GuestOptions;
  #emulator: ChildProcess | null = null;

  constructor(work: string, { name, address }: (typeof NAMES)[number], options: GuestOptions = {}) {
    this.name = name;
    this.address = address;
    this.#options = options;
    this.#work = work;
  }

  /** Resolves when root can log in. */
  async boot(board: Board): Promise<void> {
    const { slowness = 1, isTemporary = false } = this.#options;
    const tap = `tap-${this.name}`;
    if ((await runCommand(["ip", "link", "show", tap])).status !== 0) {
      const input = `tuntap add ${tap} mode tap\nlink set ${tap} master ${BRIDGE} up\n`;
      await mustRun(["ip", "-batch", "-"], { input });
    }
    if (this.board !== null) await this.must(["sync"]);
    await this.close();
    const file = (name: string): string => join(this.#work, name);
    const mac = `52:54:00:00:00:${this.address.split(".").at(-1)}`;
    this.#emulator = startCommand([
      ...["nice", "-n", "5", "qemu-system-x86_64", "-accel", "tcg", ...BOARDS[board]],
      ...["-m", "1536", "-nodefaults", "-display", "none", "-no-reboot"],
      ...["-kernel", file("vmlinuz"), "-initrd", file("initrd.img")],
      ...[
        "-append",
        `${KERNEL_WORDS} ${SAVING_WORDS} ${EMULATOR_WORDS} ${slowClockWords(slowness)}`,
      ],
      ...["-serial", `file:${this.#console}`, ...(isTemporary ? ["-snapshot"] : [])],
      ...["-qmp", `unix:${this.#monitor},server=on,wait=off`],
      ...["-drive", `file=${file(`${this.name}.raw`)},format=raw,if=virtio,cache=unsafe`],
      ...["-netdev", `tap,id=link,ifname=${tap},script=no,downscript=no`],
      ...["-device", `virtio-net-pci,netdev=link,mac=${mac},romfile=`, "-device", "virtio-rng-pci"],
    ]);
    this.board = board;
    this.#emulator.stderr?.on("data", (said) => appendFileSync(this.#console, said));
    this.#emulator.once("exit", () => {
      this.board = null;
      this.endedAt = monotonicMs();
    });
    const end = monotonicMs() + LIMIT_MS;
    while ((await this.run(["true"])).status !== 0) {
      if (this.board === null || monotonicMs() > end)
        throw new Error(`${this.name}: does not boot`);
      await pause(2000);
    }
  }

  /** Runs a command inside to its end. Each user logs in once: a login takes seconds. */
  run(argv: readonly string[], options: RunOptions = {}, user = "root"): Promise<RunResult> {
    const settings = [
      ...["BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"],
      ...["LogLevel=ERROR", "ControlMaster=auto", "ControlPersist=yes", "ServerAliveInterval=60"],
      `ControlPath=${this.#work}/login-${user}-${this.name}-${this.#emulator?.pid}`,
    ];
    const ssh = ["ssh", "-F", "none", "-i", join(this.#work, "key"), `${user}@${this.address}`];
    const line = argv.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
    const words = [...ssh, ...settings.flatMap((each) => ["-o", each]), line];
    return runCommand(words, { timeoutMs: LIMIT_MS, ...options });
  }

  /** The same, and anything but status 0 throws with the output. Returns what it said. */
  async must(argv: readonly string[], options: RunOptions = {}, user = "root"): Promise<string> {
    const { status, stdout, stderr } = await this.run(argv, options, user);
    if (status === 0) return stdout.trim();
    throw new Error(
      `${user}@${this.name}: ${argv.join(" ")}: status ${status}: ${stderr}${stdout}`,
    );
  }

  /** Pauses the machine, or lets it go on. Resolves when QEMU has done so. */
  async control(command: "stop" | "cont"): Promise<void> {
    const socket = connect(this.#monitor);
    socket.write(`{"execute":"qmp_capabilities"}\n{"execute":"${command}","id":1}\n`);
    try {
      for await (const line of createInterface(socket)) {
        const answer: { id?: number; error?: unknown } = JSON.parse(line);
        if (answer.error !== undefined) throw new Error(`${this.name}: ${command}: ${line}`);
        if (answer.id === 1) return;
      }
      throw new Error(`${this.name}: ${command}: QEMU has not answered`);
    } finally {
      socket.destroy();
    }
  }

  /** The end of what the kernel and the emulator have said. */
  lastWords(): string {
    return readFileSync(this.#console, "utf8").slice(-3000);
  }

  /** Switches it off. */
  async close(): Promise<void> {
    if (this.#emulator !== null) await endChild(this.#emulator);
  }

  get #monitor(): string {
    return join(this.#work, `${this.name}.qmp`);
  }

  get #console(): string {
    return join(this.#work, `${this.name}.console`);
  }
}

/** The emulated cycle counter is that of this machine, and the kernel is told a higher rate. */
function slowClockWords(slowness: number): string {
  if (slowness === 1) return "";
  const kHz = 1000 * (cpus()[0]?.speed || 2000);
  return `clocksource=tsc tsc=reliable tsc_early_khz=${slowness * kHz}`;
}
