import type { Instant } from "../../base/index.ts";
import type { HeardNotice, HoldNotice, KernelAnswer, KernelTask } from "../core/model/index.ts";

/** The addresses of this host, as the heartbeat process holds them. */
export interface KernelAddresses {
  /** Carries out a task after all earlier ones, and answers later, exactly once. */
  tell(task: KernelTask, talk: KernelTalk): void;
}

/** The callbacks of one task. */
export interface KernelTalk {
  /** Called right before the task goes to the kernel. Returns a reason to refuse it, or null. */
  refuse(): string | null;
  answer(writtenAt: Instant, answer: KernelAnswer): void;
}

/** Notices of what each host holds, on the links of the addresses. All calls return at once. */
export interface HoldNotices {
  /** Sends each once. They may get lost. */
  say(notices: readonly HoldNotice[]): void;
  /**
   * Answers later with those that the peer has said within the last second, since the first such
   * call. A call is dropped while the one before is open.
   */
  listen(listenFor: readonly HoldNotice[], answer: (heard: readonly HeardNotice[]) => void): void;
  /** Nothing is heard until the next call of `listen`. */
  stop(): void;
}

/** The watchdog of this host. All calls return at once; their results are reported. */
export interface Watchdog {
  /** Opens the device if necessary, and restarts its countdown. */
  feed(): void;
  /** Closes the device and leaves it running. Linux counts that as one last feeding. */
  starve(): void;
  /** Stops it, so that it will not reset the host; does nothing if it is not open. */
  stop(): void;
}
