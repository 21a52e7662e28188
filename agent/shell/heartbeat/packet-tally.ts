import { canonicalAddress } from "../../../base/index.ts";
import type {
  HeartbeatReport,
  PacketCounters,
  ProtocolVersions,
  RefusedPackets,
} from "../../core/model/index.ts";
import { PROTOCOL_VERSIONS, type RefusalCause } from "../../wire/index.ts";

/** The counters of a healthy link are reported only once in this many calls. */
const QUIET_COUNTERS_TIMES = 5;
/** A sender that has sent nothing more for this many reports has stopped: 6 to 8 seconds. */
const SILENT_TIMES_MAX = 4;
/** Most senders that are tracked: strangers can forge any number of addresses. */
const SENDERS_MAX = 8;

/** A packet that was not accepted, as far as it is counted. */
export interface CountedRefusal {
  readonly cause: RefusalCause;
  readonly versions?: ProtocolVersions;
}

/** Refused packets of one sender. */
interface Sender {
  readonly refused: RefusedPackets;
  /** Number of reports since its last packet. */
  silentTimes: number;
}

/** Counts sent, accepted and refused packets, and makes the reports about them for the agent. */
export class PacketTally {
  readonly #counters: { -readonly [Cause in keyof PacketCounters]: number } = {
    sent: 0,
    accepted: 0,
    malformed: 0,
    foreignCluster: 0,
    wrongKey: 0,
    wrongVersion: 0,
    replayed: 0,
    stale: 0,
  };
  /** The number of refusals at the last report of the counters, and the reports skipped since. */
  #refusals = 0;
  #quietTimes = 0;
  /** Senders since a packet of the peer was accepted, by cause and address. */
  readonly #senders = new Map<string, Sender>();
  /** True while the agent believes that packets are refused: the last report named senders. */
  #hasTold = false;

  /**
   * Addresses of the peer as the configuration spells them, by their canonical form: the reader of
   * a report compares them with the configuration.
   */
  readonly #peerAddresses: ReadonlyMap<string, string>;

  /** Refused packets from the peer's addresses are reported however many strangers there are. */
  constructor(peerAddresses: readonly string[]) {
    this.#peerAddresses = new Map(peerAddresses.map((each) => [canonicalAddress(each), each]));
  }

  noteSent(): void {
    this.#counters.sent += 1;
  }

  noteAccepted(): void {
    this.#counters.accepted += 1;
    // While the peer is heard, packets of strangers say nothing about it.
    if (this.#senders.size > 0) this.#senders.clear();
  }

  /** `sender`: its address; absent for a packet that is refused after it was authenticated. */
  noteRefused({ cause, versions }: CountedRefusal, sender?: string): void {
    this.#counters[cause] += 1;
    if (sender === undefined) return;
    const from = this.#peerAddresses.get(sender) ?? sender;
    const key = `${cause} ${from}`;
    const known = this.#senders.get(key);
    const hasPlace = this.#senders.size < SENDERS_MAX || this.#peerAddresses.has(sender);
    if (known === undefined && !hasPlace) return;
    const count = (known?.refused.count ?? 0) + 1;
    const told = versions === undefined ? {} : { versions };
    this.#senders.set(key, { refused: { cause, from, count, ...told }, silentTimes: 0 });
  }

  /**
   * Returns the reports that are due. Call it every two seconds: no sender can flood the log then.
   */
  reports(): readonly HeartbeatReport[] {
    return [...this.#refused(), ...this.#counts()];
  }

  #refused(): readonly HeartbeatReport[] {
    const isNews = [...this.#senders.values()].some(({ silentTimes }) => silentTimes === 0);
    const before = this.#senders.size;
    for (const [key, sender] of this.#senders) {
      sender.silentTimes += 1;
      if (sender.silentTimes > SILENT_TIMES_MAX) this.#senders.delete(key);
    }
    const hasStopped = this.#senders.size < before || (this.#hasTold && before === 0);
    if (!isNews && !hasStopped) return [];
    const refused = [...this.#senders.values()].map((sender) => sender.refused);
    this.#hasTold = refused.length > 0;
    return [{ kind: "packetsRefused", refused, ours: PROTOCOL_VERSIONS }];
  }

  #counts(): readonly HeartbeatReport[] {
    const { sent, accepted, ...refused } = this.#counters;
    const refusals = Object.values(refused).reduce((sum, count) => sum + count, 0);
    this.#quietTimes += 1;
    if (refusals === this.#refusals && this.#quietTimes < QUIET_COUNTERS_TIMES) return [];
    this.#refusals = refusals;
    this.#quietTimes = 0;
    return [{ kind: "counters", counters: { sent, accepted, ...refused } }];
  }
}
