/** Finds out whether this host reaches any member of a group. */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import type { ServedGroup } from "../../../resource-agents/contract.ts";
import { ServerLine } from "./ask-server.ts";
import { afterWait, type Reply } from "./question.ts";

/** Members that are tried together when the usual one fails. The next question takes the next. */
const SAMPLE = 8;
const LOSS_MS = 3000;
/** A name service that has not answered after this long counts as dead. */
const LOOKUP_MS = 3000;
/** A failed lookup is not repeated for this long, and a good one for ten times as long. */
const LOOKUP_KEPT_MS = 3000;

type Member = ServedGroup["members"][number];

interface Name {
  /** The last address that it had: a server that runs still uses that one. */
  readonly ip: string | null | undefined;
  readonly dueAtMs: number;
}

/** One lookup at a time: each may hang, in one of the four threads that also read files. */
let lookups: Promise<unknown> = Promise.resolve();

/** Asks one group: the member that answered last, and others only when that one fails. */
export class MemberSample {
  readonly #members: readonly Member[];
  readonly #names = new Map<string, Name>();
  #usual = 0;
  #next = 0;
  /** Members that have failed in a row. */
  #failed = 0;
  #silentAtMs = Number.NEGATIVE_INFINITY;

  constructor({ members }: ServedGroup) {
    this.#members = members;
  }

  async ask(): Promise<Reply | null> {
    const usual = this.#usual;
    const first = await this.#connect(usual);
    if (first === null || first.outcome === "ok") return this.#note(usual, first);
    // One member that falls silent has gone. When the next one does so too, packets are lost.
    const isAgain = first.outcome === "noAnswer" && performance.now() - this.#silentAtMs < LOSS_MS;
    const { length } = this.#members;
    const places = Array.from({ length: Math.min(SAMPLE, length) }, () => this.#next++ % length);
    const tries = places.map(async (at) => {
      if ((await this.#connect(at))?.outcome === "ok") return at;
      throw new RangeError("no answer");
    });
    const found = await Promise.any(tries).catch(() => null);
    // Questions overlap: those to a member that has gone count once.
    const isNews = found !== null && (found === usual || this.#usual === usual);
    if (isNews && first.outcome === "noAnswer") this.#silentAtMs = performance.now();
    if (found !== null) return this.#note(found, { outcome: isAgain && isNews ? "lossy" : "ok" });
    this.#failed += places.length;
    // A large group is down only when all of it has been tried.
    return this.#failed < length ? { outcome: "slow" } : { ...first, detail: String(length) };
  }

  #note(at: number, reply: Reply | null): Reply | null {
    if (reply === null) return null;
    this.#usual = at;
    this.#failed = 0;
    return reply;
  }

  async #connect(at: number): Promise<Reply | null> {
    const member = this.#members[at];
    if (member === undefined) return null;
    const ip = isIP(member.host) === 0 ? await this.#resolve(member.host) : member.host;
    if (ip === null || ip === undefined) return ip === null ? { outcome: "noName" } : null;
    const line = new ServerLine({ ip, port: member.port, speaks: "tcp", site: "" });
    return line.ask({ path: "", waitMs: 0 });
  }

  /** Null: it has no address. Undefined: its first lookup is under way. */
  async #resolve(host: string): Promise<string | null | undefined> {
    const known = this.#names.get(host) ?? { ip: undefined, dueAtMs: 0 };
    if (performance.now() < known.dueAtMs) return known.ip;
    this.#names.set(host, { ...known, dueAtMs: Number.POSITIVE_INFINITY });
    const done = lookups.then(async () => {
      const found = await lookup(host).catch(() => null);
      const dueAtMs = performance.now() + LOOKUP_KEPT_MS * (found === null ? 1 : 10);
      this.#names.set(host, { ip: found?.address ?? known.ip ?? null, dueAtMs });
    });
    lookups = done;
    if (known.ip !== undefined) return known.ip;
    await new Promise((resolve) => void done.then(afterWait(LOOKUP_MS, resolve)).then(resolve));
    const { ip = null, dueAtMs } = this.#names.get(host) ?? known;
    this.#names.set(host, { ip, dueAtMs });
    return ip;
  }
}
