/** What a guard looks after by itself while it has no working agent. */

import { runCommand } from "../../../linux/child-process.ts";
import { readListening } from "../../../linux/host-checks/listening.ts";
import { describeDecision } from "../../core/model/index.ts";
import type { DecisionReport, RecordFile } from "./record-file.ts";

const LOOK_MS = 1000;
/**
 * A pause is at least this many times as long as the processor time of the look before it. This
 * process has real-time priority, so on a slow host its looks would keep a new agent from starting.
 */
const PAUSE_PER_WORK = 10;
/** A restart of the server must not send its clients to a standby that is not ready. */
const CLOSED_LOOKS_MAX = 5;
const ASK_MAX_MS = 5000;
const LOG_AFTER_MS = 200;

export interface UnattendedPorts {
  readonly record: RecordFile;
  /** Called at each look; `isDown`: no port of the servers has been open for a while. */
  readonly onServer: (isDown: boolean) => void;
  /** An operator has stopped the agent's unit. */
  readonly onStopped: () => void;
  /** The next guard could not replace this one, so this one has to free the ports by itself. */
  readonly onIrreplaceable: () => void;
}

/** Runs no timer while the agent works. */
export class UnattendedWatch {
  readonly #ports: UnattendedPorts;
  #agent: "working" | "hung" | "ended" = "working";
  #timer: NodeJS.Timeout | undefined;
  #closedLooks = 0;
  #isAsking = false;

  constructor(ports: UnattendedPorts) {
    this.#ports = ports;
  }

  follow(agent: "working" | "hung" | "ended"): void {
    if (agent === this.#agent) return;
    this.#agent = agent;
    this.#closedLooks = 0;
    this.#lookAfter(LOOK_MS);
    if (agent === "ended") setImmediate(() => this.#checkSuccessor());
  }

  /** No agent logs a decision now, so it goes to the system's journal, and to the next agent. */
  noteDecision(decision: DecisionReport): void {
    if (this.#agent === "ended") this.#ports.record.keepForLog(decision);
    if (!process.env["LB_AGENT_UNIT"]) return;
    const words = ["-t", "lb-heartbeat", "-p", "daemon.warning", describeDecision(decision)];
    // The fork must not delay the takeover that a release begins.
    setTimeout(() => void runCommand("logger", words, { timeoutMs: ASK_MAX_MS }), LOG_AFTER_MS);
  }

  #lookAfter(pauseMs: number): void {
    clearTimeout(this.#timer);
    if (this.#agent === "working") return;
    this.#timer = setTimeout(() => {
      const before = process.cpuUsage();
      this.#look();
      const { user, system } = process.cpuUsage(before);
      this.#lookAfter(Math.max(LOOK_MS, (PAUSE_PER_WORK * (user + system)) / 1000));
    }, pauseMs);
  }

  #look(): void {
    const { serverPorts } = this.#ports.record;
    const isOpen =
      serverPorts.length === 0 || readListening().some(({ port }) => serverPorts.includes(port));
    this.#closedLooks = isOpen ? 0 : this.#closedLooks + 1;
    this.#ports.onServer(this.#closedLooks >= CLOSED_LOOKS_MAX);
    if (this.#agent !== "ended") return;
    this.#checkSuccessor();
    void this.#checkUnit();
  }

  #checkSuccessor(): void {
    if (!this.#ports.record.register()) this.#ports.onIrreplaceable();
  }

  /** systemd runs no command, and signals nobody, when it stops a unit between two restarts. */
  async #checkUnit(): Promise<void> {
    const unit = process.env["LB_AGENT_UNIT"] ?? "";
    if (unit === "" || this.#isAsking) return;
    this.#isAsking = true;
    const words = ["show", "--property=ActiveState,ExecMainStatus,Job", unit];
    const shown = await runCommand("systemctl", words, { timeoutMs: ASK_MAX_MS });
    this.#isAsking = false;
    if (shown.kind === "exited" && isUnitStopped(shown.stdout)) this.#ports.onStopped();
  }
}

/** The unit restarts without limit, so it rests only after a stop, or with refused files (2). */
export function isUnitStopped(shown: string): boolean {
  if (/^Job=[1-9]/m.test(shown) || /^ExecMainStatus=2$/m.test(shown)) return false;
  return /^ActiveState=(?:inactive|failed)$/m.test(shown);
}
