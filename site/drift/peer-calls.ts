/** The calls with which a host gets the other one's manifest. */

import {
  COUNT,
  either,
  FLAG,
  fitsShape,
  list,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
} from "../../agent/core/model/index.ts";
import { withinMs } from "../../agent/shell/clock.ts";
import { asObject, messageOf, parseJson } from "../../base/index.ts";
import { TRUE, WORD } from "../../migrations/index.ts";
import { asChecked, type CallShapes, NOTHING, openCallChecks } from "../call-checks.ts";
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

interface Answers {
  readonly version: ManifestVersion;
  readonly part: string | null;
  readonly inForce: number;
  readonly record: null;
}

type Calls = {
  readonly [Call in SiteCall as Call["kind"]]: [Omit<Call, "kind">, Answers[Call["kind"]]];
};

const REPLY = either(object({ json: TEXT }), object({ problem: TEXT }));
const VERSION = object({
  hostId: TEXT,
  digest: TEXT,
  isProvisional: optional(FLAG),
  marks: list(NUMBER),
});
const SHAPES = {
  version: [object({ resource: TEXT, own: VERSION, occasion: WORD }), VERSION],
  part: [
    object({ resource: TEXT, digest: TEXT, offset: COUNT, isOfRecord: optional(TRUE) }),
    nullable(TEXT),
  ],
  inForce: [object({ resource: TEXT }), COUNT],
  record: [object({ resource: TEXT, peerId: TEXT }), NOTHING],
} as const;
const CHECKS = openCallChecks(SHAPES satisfies CallShapes<Calls, typeof SHAPES>);

/** The channel to the peer. */
export interface CallPorts {
  readonly send: (text: string) => boolean;
  /** A text of the peer was malformed. */
  readonly onDropped: (problem: string) => void;
}

export class PeerCalls {
  readonly #ports: CallPorts;
  readonly #serve: (call: SiteCall) => Promise<unknown>;
  readonly #open = new Map<number, (reply: Reply) => void>();
  /** Answers that were meant for an earlier agent do not match. */
  #nextId = Date.now() * 1000;

  constructor(ports: CallPorts, serve: (call: SiteCall) => Promise<unknown>) {
    this.#ports = ports;
    this.#serve = serve;
  }

  async call<Value>(call: SiteCall): Promise<Value> {
    const id = this.#nextId++;
    const answered = new Promise<Reply>((resolve) => this.#open.set(id, resolve));
    const isSent = this.#ports.send(JSON.stringify({ id, call }));
    const reply = isSent ? await withinMs(answered, JOB_MAX_MS) : null;
    this.#open.delete(id);
    if (reply === null || !("json" in reply))
      throw new SiteError(`the other host: ${reply?.problem ?? "no answer"}`);
    const value = parseJson(reply.json);
    const problem = CHECKS.explainAnswer(call, value);
    if (problem === null) return asChecked(value);
    this.#ports.onDropped(problem);
    throw new SiteError(`the other host: ${problem}`);
  }

  take(text: string): void {
    const line = parseJson(text);
    const { id, call } = asObject(line);
    const hasId = typeof id === "number";
    if (hasId && call !== undefined) this.#takeCall(id, call);
    else if (hasId && fitsShape(REPLY, line)) this.#open.get(id)?.(line);
    else {
      const problem = "a text that is no call and no answer";
      this.#ports.onDropped(problem);
      if (hasId) this.#open.get(id)?.({ problem });
    }
  }

  /** The ring has ended, so no open call will be answered. */
  failAll(): void {
    for (const resolve of this.#open.values()) resolve({ problem: "no answer" });
  }

  #takeCall(id: number, call: unknown): void {
    const reply = (what: Reply): void => void this.#ports.send(JSON.stringify({ id, ...what }));
    const refusal = CHECKS.refuseCall(call);
    if (refusal?.isMalformed) this.#ports.onDropped(refusal.problem);
    if (refusal !== null) reply({ problem: refusal.problem });
    else
      void this.#serve(asChecked(call)).then(
        (value) => reply({ json: JSON.stringify(value) }),
        (error: unknown) => reply({ problem: messageOf(error) }),
      );
  }
}
