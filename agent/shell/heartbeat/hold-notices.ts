/**
 * Notices travel as ARP requests: those pass where a port is blocked, need no address on the link,
 * and serve IPv6 addresses as well. The notice is the address that is asked for: a seal of 28 bits
 * in 240.0.0.0/4, which no host has. The kernel sends them, and a set of nft remembers the peer's.
 */
import { createHmac } from "node:crypto";
import { childEnvironment } from "../../../linux/child-process.ts";
import { Helper } from "../../../linux/helper-process.ts";
import { noticeReaderCommand, parseHeard } from "../../../linux/nft/index.ts";
import type { HeardNotice, HoldNotice } from "../../core/model/index.ts";
import type { HoldNotices } from "../../ports/index.ts";
import type { LeaseBatch } from "./lease-batch.ts";

/** The kernel would repeat a request after a second, when it may no longer be true. */
const WITHDRAWN_AFTER_MS = 50;
/** A shell whose nft hangs for this long is replaced. */
const ANSWER_MAX_MS = 5000;
const SEALS_KEPT_MAX = 8192;

/** Who seals the notices. */
export interface NoticeSettings {
  readonly authkeyHex: string;
  /** A second key that the peer may use while the authkey is being rotated. */
  readonly otherAuthkeyHex: string | null;
  readonly localId: number;
  readonly peerId: number;
  /** The port of the tokens: it tells two clusters of one host apart. */
  readonly port: number;
  readonly onWarning: (text: string) => void;
}

interface Query {
  readonly listenFor: readonly HoldNotice[];
  readonly answer: (heard: readonly HeardNotice[]) => void;
  readonly askedAt: number;
  readonly lines: string[];
}

/** The notices of one heartbeat process. */
export class ArpNotices implements HoldNotices {
  readonly #batch: Pick<LeaseBatch, "run">;
  readonly #settings: NoticeSettings;
  readonly #seals = new Map<string, string>();
  #shell: Helper | null = null;
  #open: Query | null = null;
  #problem = "";

  constructor(batch: Pick<LeaseBatch, "run">, settings: NoticeSettings) {
    this.#batch = batch;
    this.#settings = settings;
    this.#start();
  }

  say(notices: readonly HoldNotice[]): void {
    if (notices.length === 0) return;
    const { authkeyHex, localId } = this.#settings;
    const entries = notices.map((one) => `${this.#seal(authkeyHex, localId, one)} dev ${one.nic}`);
    const ask = (entry: string) => `neigh replace ${entry} lladdr ff:ff:ff:ff:ff:ff nud probe`;
    // A notice that fails is sent again in the next round; the self-test reports a lasting failure.
    void this.#batch.run(entries.map(ask)).then(() => {
      // Deleting an entry that the kernel has dropped meanwhile would end `ip`, and a host that
      // cannot fork would get no other to renew its leases.
      const drop = (entry: string) => [`neigh replace ${entry} nud failed`, `neigh del ${entry}`];
      const withdraw = () => void this.#batch.run(entries.flatMap(drop));
      setTimeout(withdraw, WITHDRAWN_AFTER_MS);
    });
  }

  listen(listenFor: readonly HoldNotice[], answer: Query["answer"]): void {
    const askedAt = performance.now();
    if (this.#open !== null) {
      if (askedAt - this.#open.askedAt > ANSWER_MAX_MS) this.#shell?.fail("it hangs");
      return;
    }
    this.#open = { listenFor, answer, askedAt, lines: [] };
    (this.#shell ?? this.#start()).write("list\n");
  }

  stop(): void {
    this.#shell?.write("stop\n");
  }

  #start(): Helper {
    this.#shell = new Helper(noticeReaderCommand(this.#settings.port), {
      environment: childEnvironment(),
      isUrgent: true,
      onLine: (line) => this.#take(line),
      onEnd: () => {
        this.#shell?.kill();
        this.#shell = null;
        this.#take("end");
      },
    });
    return this.#shell;
  }

  #take(line: string): void {
    const open = this.#open;
    if (open === null) return;
    if (line !== "end") {
      open.lines.push(line);
      return;
    }
    this.#open = null;
    const text = open.lines.join("\n");
    const problem = /^problem (.{0,200})/.exec(text)?.[1] ?? "";
    if (problem !== "" && problem !== this.#problem) {
      this.#settings.onWarning(`cannot hear whether the peer holds an address too: ${problem}`);
    }
    this.#problem = problem;
    open.answer(this.#recognise(parseHeard(text), open.listenFor));
  }

  #recognise(agesMs: ReadonlyMap<string, number>, awaited: readonly HoldNotice[]): HeardNotice[] {
    if (agesMs.size === 0) return [];
    const { authkeyHex, otherAuthkeyHex, peerId } = this.#settings;
    const keys = otherAuthkeyHex === null ? [authkeyHex] : [authkeyHex, otherAuthkeyHex];
    return awaited.flatMap((notice) =>
      keys.flatMap((key) => {
        const agoMs = agesMs.get(`${notice.nic} ${this.#seal(key, peerId, notice)}`);
        return agoMs === undefined ? [] : [{ ...notice, agoMs }];
      }),
    );
  }

  #seal(keyHex: string, nodeId: number, { addresses, tookOver }: HoldNotice): string {
    const text = `hold notice ${nodeId} ${tookOver} ${addresses}`;
    const known = this.#seals.get(keyHex + text);
    if (known !== undefined) return known;
    const digest = createHmac("sha256", Buffer.from(keyHex, "hex")).update(text).digest();
    // 255.255.255.255 is no address of a host.
    const sealed = [240 + (digest.readUInt8(0) % 15), ...digest.subarray(1, 4)].join(".");
    if (this.#seals.size >= SEALS_KEPT_MAX) this.#seals.clear();
    this.#seals.set(keyHex + text, sealed);
    return sealed;
  }
}
