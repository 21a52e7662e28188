/** The calls with which a host gets the other one's manifest. */

import { withinMs } from "../../agent/shell/clock.ts";
import { messageOf } from "../../base/index.ts";
import { JOB_MAX_MS, SiteError } from "./local-site.ts";
import type { ManifestVersion } from "./site-jobs.ts";

/** Why sites are compared: time has passed, something has changed, or an operator asks. */
export type Occasion = "routine" | "change" | "asked";

export type SiteCall =
  /** `own` is the caller's version. The peer looks for changes first, unless it is routine. */
  | {
      readonly kind: "version";
      readonly resource: string;
      readonly own: ManifestVersion;
      readonly occasion: Occasion;
    }
  /** Answered with base64: "" at the end, and null if the manifest has been replaced. */
  | {
      readonly kind: "part";
      readonly resource: string;
      readonly digest: string;
      readonly offset: number;
      /** True: a part of the common state that the call `record` has prepared. */
      readonly isOfRecord?: true;
    }
  /** Answered with the number of the revision in force. */
  | { readonly kind: "inForce"; readonly resource: string }
  /** Prepares the common state that the peer has with the host `peerId`. */
  | { readonly kind: "record"; readonly resource: string; readonly peerId: string };

type Reply = { readonly json: string } | { readonly problem: string };
type Line = { readonly id: number } & ({ readonly call: SiteCall } | Reply);

export class PeerCalls {
  readonly #send: (text: string) => boolean;
  readonly #serve: (call: SiteCall) => Promise<unknown>;
  readonly #open = new Map<number, (reply: Reply) => void>();
  /** Answers that were meant for an earlier agent do not match. */
  #nextId = Date.now() * 1000;

  constructor(send: (text: string) => boolean, serve: (call: SiteCall) => Promise<unknown>) {
    this.#send = send;
    this.#serve = serve;
  }

  async call<Value>(call: SiteCall): Promise<Value> {
    const id = this.#nextId++;
    const answered = new Promise<Reply>((resolve) => this.#open.set(id, resolve));
    const isSent = this.#send(JSON.stringify({ id, call }));
    const reply = isSent ? await withinMs(answered, JOB_MAX_MS) : null;
    this.#open.delete(id);
    if (reply !== null && "json" in reply) return JSON.parse(reply.json);
    throw new SiteError(`the other host: ${reply?.problem ?? "no answer"}`);
  }

  take(text: string): void {
    const line: Line = JSON.parse(text);
    const reply = (what: Reply): void => void this.#send(JSON.stringify({ id: line.id, ...what }));
    if (!("call" in line)) this.#open.get(line.id)?.(line);
    else
      void this.#serve(line.call).then(
        (value) => reply({ json: JSON.stringify(value) }),
        (error: unknown) => reply({ problem: messageOf(error) }),
      );
  }

  /** The ring has ended, so no open call will be answered. */
  failAll(): void {
    for (const resolve of this.#open.values()) resolve({ problem: "no answer" });
  }
}
