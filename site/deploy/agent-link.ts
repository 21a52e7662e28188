/** The way from `lb-deploy` to its agent, and through it to the `lb-deploy` of the peer. */
import type { Socket } from "node:net";
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import type {
  DeployedServer,
  DeployStop,
  FromDeployer,
  ToDeployer,
} from "../../agent/core/deployment/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  FLAG,
  fitsShape,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
} from "../../agent/core/model/index.ts";
import { asObject, parseJson } from "../../base/index.ts";
import { STOP } from "../../migrations/index.ts";
import { asChecked, type CallChecks } from "../call-checks.ts";
import { Stopped } from "../files/stopped.ts";

/** Texts to the peer are cut into pieces that the channel takes. */
const PIECE_CHARACTERS = 500_000;
const [MORE, LAST] = ["+", "."];

/** The agent's own texts pose as answers, and have no `stop`. */
const ANSWER = object({
  id: NUMBER,
  json: TEXT,
  isPacked: optional(FLAG),
  stop: optional(nullable(STOP)),
});
/** A longer answer is compressed if the caller `unpacks`: each packet costs both agents time. */
const PLAIN_CHARACTERS_MAX = 4000;
const UNPACKED_BYTES_MAX = 256 * 2 ** 20;

type PeerLine<Call> =
  | { readonly id: number; readonly call: Call; readonly unpacks: true }
  | {
      readonly id: number;
      readonly json: string;
      readonly isPacked?: true;
      readonly stop: DeployStop | null;
    };

/** What comes in. `onCall` answers the peer; it never rejects. */
export interface LinkListener<Call> {
  readonly onClient: (socket: Socket) => void;
  readonly onPeer: (kind: "peerMet" | "peerLost") => void;
  readonly onCall: (call: Call) => Promise<{ value?: unknown; stop: DeployStop | null }>;
  readonly onEnd: () => void;
}

/** Calls to the peer reject with `Stopped`, also when the peer is lost meanwhile. */
export class AgentLink<Call> {
  /** Messages that have come from the agent. */
  seen = 0;
  readonly #node: string;
  readonly #peer: string;
  readonly #checks: CallChecks;
  readonly #replies = new Map<number, (reply: ApiReply | DeployedServer | null) => void>();
  readonly #calls = new Map<number, (json: string, stop: DeployStop | null) => void>();
  /** Answers that were meant for an earlier process do not match. */
  #nextId = Date.now() * 1000;
  #hasPeer = false;
  #pieces = "";
  #probing = 0;

  constructor({ node, peer }: Readonly<Record<"node" | "peer", string>>, checks: CallChecks) {
    this.#node = node;
    this.#peer = peer;
    this.#checks = checks;
  }

  listen(listener: LinkListener<Call>): void {
    // Without its agent this process can do nothing, and the next agent resumes the work.
    process.on("disconnect", () => process.exit(0));
    process.on("message", (line: unknown, socket: unknown) => {
      this.seen += 1;
      const message: ToDeployer = JSON.parse(String(line));
      if (message.kind === "client") listener.onClient(Object(socket));
      else if (message.kind === "end") listener.onEnd();
      else if (message.kind === "text") this.#takePiece(message.text, listener);
      else if (message.kind === "reply") take(this.#replies, message.id)?.(message.reply);
      else {
        [this.#hasPeer, this.#pieces] = [message.kind === "peerMet", ""];
        for (const id of this.#hasPeer ? [] : [...this.#calls.keys()]) this.#fail(id);
        listener.onPeer(message.kind);
      }
    });
  }

  tell(message: FromDeployer): void {
    // A send fails only when the agent has gone, which ends this process too.
    process.send?.(JSON.stringify(message), undefined, {}, () => {});
  }

  /** Tells the agent that requests are its own, so that the service watch counts no clients. */
  async whileProbing<Result>(probe: () => Promise<Result>): Promise<Result> {
    this.tell({ kind: "probing", count: ++this.#probing });
    try {
      return await probe();
    } finally {
      this.tell({ kind: "probing", count: --this.#probing });
    }
  }

  async request(request: ApiRequest): Promise<ApiReply> {
    const reply = await this.#ask((id) => ({ kind: "request", id, request }));
    return reply !== null && "kind" in reply ? reply : { kind: "failed", text: "no answer" };
  }

  async describe(resource: string): Promise<DeployedServer> {
    const reply = await this.#ask((id) => ({ kind: "describe", id, resource }));
    if (reply === null || "kind" in reply) throw new Stopped("notServer", resource);
    return reply;
  }

  call<Value>(call: Call): Promise<Value> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      this.#calls.set(id, (json, stop) => {
        if (stop !== null) return reject(new Stopped(stop.code, "", stop));
        const value = parseJson(json);
        const problem = this.#checks.explainAnswer(call, value);
        if (problem === null) return resolve(asChecked(value));
        this.tell({ kind: "dropped", problem });
        reject(new Stopped("failed", problem, { node: this.#peer }));
      });
      if (this.#hasPeer) this.#send({ id, call, unpacks: true });
      else this.#fail(id);
    });
  }

  #ask(message: (id: number) => FromDeployer): Promise<ApiReply | DeployedServer | null> {
    const id = this.#nextId++;
    this.tell(message(id));
    return new Promise((resolve) => this.#replies.set(id, resolve));
  }

  #fail(id: number): void {
    take(this.#calls, id)?.("", { code: "peerLost", node: this.#peer, subject: "" });
  }

  #send(line: PeerLine<Call>): void {
    // In ASCII, a text can be cut anywhere.
    const text = JSON.stringify(line).replace(
      /[\u0080-\uffff]/g,
      (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
    );
    for (let at = 0; at < text.length; at += PIECE_CHARACTERS) {
      const mark = at + PIECE_CHARACTERS < text.length ? MORE : LAST;
      this.tell({ kind: "text", text: `${mark}${text.slice(at, at + PIECE_CHARACTERS)}` });
    }
  }

  #takePiece(piece: string, { onCall }: LinkListener<Call>): void {
    this.#pieces += piece.slice(1);
    if (piece.startsWith(MORE)) return;
    const line = parseJson(this.#pieces);
    this.#pieces = "";
    const { id, call, unpacks } = asObject(line);
    if (fitsShape(ANSWER, line))
      take(this.#calls, line.id)?.(
        line.isPacked ? unpack(line.json) : line.json,
        line.stop ?? null,
      );
    else if (typeof id === "number" && call !== undefined)
      this.#takeCall({ id, call, unpacks: unpacks === true }, onCall);
    else this.tell({ kind: "dropped", problem: "a text that is no call and no answer" });
  }

  #takeCall(
    { id, call, unpacks }: { id: number; call: unknown; unpacks: boolean },
    onCall: LinkListener<Call>["onCall"],
  ): void {
    const answer = (stop: DeployStop | null, value: unknown = null): void => {
      const json = JSON.stringify(value);
      if (!unpacks || json.length <= PLAIN_CHARACTERS_MAX) this.#send({ id, json, stop });
      else this.#send({ id, json: pack(json), isPacked: true, stop });
    };
    const refusal = this.#checks.refuseCall(call);
    if (refusal === null)
      void onCall(asChecked(call)).then(({ value, stop }) => answer(stop, value));
    else answer({ code: "failed", node: this.#node, subject: refusal.problem });
    if (refusal?.isMalformed) this.tell({ kind: "dropped", problem: refusal.problem });
  }
}

function pack(json: string): string {
  return deflateRawSync(json, { level: constants.Z_BEST_SPEED }).toString("base64");
}

function unpack(packed: string): string {
  try {
    const limit = { maxOutputLength: UNPACKED_BYTES_MAX };
    return inflateRawSync(Buffer.from(packed, "base64"), limit).toString();
  } catch {
    return ""; // It fails the check of answers, which reports it.
  }
}

function take<Value>(open: Map<number, Value>, id: number): Value | undefined {
  const value = open.get(id);
  open.delete(id);
  return value;
}
