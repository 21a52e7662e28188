// Notices on the service network, as agent/shell/heartbeat/hold-notices.ts sends and hears them.

import type { HeardNotice, HoldNotice } from "../../../agent/core/model/index.ts";
import type { HoldNotices } from "../../../agent/ports/index.ts";
import type { Dice } from "../dice.ts";
import type { Host } from "./host.ts";
import type { Life } from "./life.ts";

const REMEMBERED_MS = 1000;
/** Least and most time that nft takes to list its set. */
const LIST_MS = [5, 40] as const;

/** What the notices of one heartbeat process need. */
export interface NoticePorts {
  readonly host: Host;
  readonly life: Life;
  readonly dice: Dice;
  readonly send: (notice: HoldNotice) => void;
}

/** The notices of one heartbeat process. */
export class SimulatedNotices implements HoldNotices {
  readonly #ports: NoticePorts;
  /** When each notice came last, on the clock of the host; null: the table is not loaded. */
  #heardAt: Map<string, number> | null = null;
  #isOpen = false;

  constructor(ports: NoticePorts) {
    this.#ports = ports;
  }

  /** The kernel takes a notice in, whatever the processes do. */
  receive(notice: HoldNotice): void {
    const { host } = this.#ports;
    if (!host.isPaused) this.#heardAt?.set(keyOf(notice), host.clockMs());
  }

  say(notices: readonly HoldNotice[]): void {
    const { host, send } = this.#ports;
    if (!host.troubles.has("ip of heartbeat")) for (const notice of notices) send(notice);
  }

  listen(listenFor: readonly HoldNotice[], answer: (heard: readonly HeardNotice[]) => void): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    const { host, life, dice } = this.#ports;
    life.after(dice.between(...LIST_MS), () => {
      this.#isOpen = false;
      this.#heardAt ??= new Map();
      const heard: HeardNotice[] = [];
      for (const notice of this.#heardAt.size === 0 ? [] : listenFor) {
        const agoMs = host.clockMs() - (this.#heardAt.get(keyOf(notice)) ?? -REMEMBERED_MS);
        if (agoMs < REMEMBERED_MS) heard.push({ ...notice, agoMs });
      }
      answer(heard);
    });
  }

  stop(): void {
    this.#heardAt = null;
  }
}

function keyOf({ nic, addresses, tookOver }: HoldNotice): string {
  return `${nic} ${tookOver} ${addresses}`;
}
