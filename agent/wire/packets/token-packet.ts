/** The packets between the nodes: tokens, and fragments of messages. */
import {
  type MessagePacket,
  type RingId,
  SIGNAL_INCARNATION,
  TOKEN_ECHOES_MAX,
  TOKEN_FLAGS_ALWAYS,
  TOKEN_HOLDS_MAX,
  type Token,
  type TokenEcho,
  type TokenFacts,
} from "../../core/model/index.ts";
import {
  asBuffer,
  createFieldReader,
  createFieldWriter,
  type FieldReader,
  type FieldWriter,
  MalformedError,
  readOrNull,
} from "./byte-fields.ts";
import {
  BODY_BYTES_MAX,
  createOpener,
  createSealer,
  type RefusedPacket,
  type SealSender,
  type SealSettings,
} from "./seal.ts";

const STATES = ["joining", "member", "leaving", "unwell"] as const;
const HAS_WITHDRAWN = 1;
const HAS_PROPOSAL = 2;
const CLAIMS = 8;
/** The three highest bits of the flags. A peer without one counts as idle: it is still heard. */
const STANCES = [undefined, "idle", "keeps", "offers", "accepts"] as const;
const STANCE_SHIFT = 5;
/** A signal travels behind the real echoes, which come first: losing a signal is safe. */
const SIGNALS = [undefined, "asks", "undertakes", "serverDown", "isolated"] as const;
const AGO_MS_MAX = 0xffff_ffff;

/** Seals tokens of this process and opens those of the others. */
export interface TokenCodec {
  seal(token: Token): Uint8Array;
  open(packet: Uint8Array): OpenedToken | RefusedPacket;
}

/** A token that was sealed with the shared secret. Its echo still has to be checked. */
export interface OpenedToken {
  readonly kind: "opened";
  readonly token: Token;
}

/** Makes the codec for the lifetime of one process; see `createSealer` about its incarnation. */
export function createTokenCodec(
  settings: Omit<SealSettings, "packetKind">,
  sender: SealSender,
): TokenCodec {
  const seal = createSealer({ ...settings, packetKind: "token" }, sender);
  const open = createOpener({ ...settings, packetKind: "token" });
  // The facts in tokens rarely change, so the last ones are cached in both directions.
  let sent: { readonly facts: TokenFacts; readonly bytes: Uint8Array } | null = null;
  let heard: HeardFacts | null = null;
  return {
    seal: (token) => {
      if (sent?.facts !== token.facts) {
        sent = { facts: token.facts, bytes: encodeFacts(token.facts) };
      }
      return seal(token.link, encodeBody(token, sent.bytes));
    },
    open: (packet) => {
      const opened = open(packet);
      if (opened.kind === "refused") return opened;
      const body = decodeToken(opened.body, {
        known: heard,
        note: (fresh) => {
          heard = fresh;
        },
      });
      if (body === null) return { kind: "refused", cause: "malformed" };
      const { from, link, incarnation } = opened;
      return { kind: "opened", token: { ...body, from, link, incarnation } };
    },
  };
}

/** The content of a token's sealed body; the rest is in the packet's header. */
export type TokenBody = Omit<Token, "from" | "link" | "incarnation">;

/** Facts as they were read, and the bytes that they were read from. */
interface HeardFacts {
  readonly facts: TokenFacts;
  readonly bytes: Uint8Array;
}

/** The facts that were read last, and a function that notes the next ones. */
interface FactsMemory {
  readonly known: HeardFacts | null;
  readonly note: (heard: HeardFacts) => void;
}

/** The body as bytes. At most 16 held addresses are named. */
export function encodeToken(token: TokenBody): Uint8Array {
  return encodeBody(token, encodeFacts(token.facts));
}

function encodeBody(token: TokenBody, facts: Uint8Array): Uint8Array {
  const writer = createFieldWriter();
  writer.u48(token.sequence);
  writer.u8(flagsOf(token) | (STANCES.indexOf(token.facts.stance) << STANCE_SHIFT));
  writeRing(writer, token.ring);
  writer.u8(token.memberIds.length);
  for (const id of token.memberIds) writer.u8(id);
  if (token.proposal !== null) writeRing(writer, token.proposal);
  const echoes = echoesWithSignal(token).slice(0, TOKEN_ECHOES_MAX);
  writer.u8(echoes.length);
  for (const echo of echoes) writeEcho(writer, echo);
  writer.bytes(facts);
  return writer.finish();
}

/**
 * The token of a body, or null when it is malformed. With `memory`, facts that have the same bytes
 * as the previous ones are returned as the same object.
 */
export function decodeToken(body: Uint8Array, memory?: FactsMemory): TokenBody | null {
  return readOrNull(body, (reader) => {
    const sequence = reader.u48();
    const flags = reader.u8();
    const ring = readRing(reader);
    const memberIds = readList(reader, 2, () => reader.u8());
    const proposal = (flags & HAS_PROPOSAL) === 0 ? null : readRing(reader);
    const echoes = readList(reader, TOKEN_ECHOES_MAX, () => readEcho(reader));
    const facts = recallFacts(reader.rest(), STANCES[flags >> STANCE_SHIFT] ?? "idle", memory);
    const hasWithdrawn = (flags & HAS_WITHDRAWN) !== 0;
    const claims = (flags & CLAIMS) !== 0;
    return takeSignal({ sequence, echoes, ring, memberIds, hasWithdrawn, proposal, claims, facts });
  });
}

function echoesWithSignal({ echoes, facts: { signal } }: TokenBody): readonly TokenEcho[] {
  if (signal === undefined) return echoes;
  return [
    ...echoes,
    { incarnation: SIGNAL_INCARNATION, sequence: SIGNALS.indexOf(signal), agoMs: 0 },
  ];
}

function takeSignal(token: TokenBody): TokenBody {
  const last = token.echoes.at(-1);
  if (last?.incarnation !== SIGNAL_INCARNATION) return token;
  const signal = SIGNALS[last.sequence];
  const facts = signal === undefined ? token.facts : { ...token.facts, signal };
  return { ...token, echoes: token.echoes.slice(0, -1), facts };
}

function flagsOf({ hasWithdrawn, proposal, claims }: TokenBody): number {
  const claim = TOKEN_FLAGS_ALWAYS | (claims ? CLAIMS : 0);
  return (hasWithdrawn ? HAS_WITHDRAWN : 0) | (proposal === null ? 0 : HAS_PROPOSAL) | claim;
}

function writeRing(writer: FieldWriter, ring: RingId): void {
  writer.u8(ring.representative);
  writer.u48(ring.seq);
}

function readRing(reader: FieldReader): RingId {
  return { representative: reader.u8(), seq: reader.u48() };
}

function writeEcho(writer: FieldWriter, echo: TokenEcho): void {
  writer.hex(echo.incarnation);
  writer.u48(echo.sequence);
  writer.u32(Math.min(echo.agoMs, AGO_MS_MAX));
}

function readEcho(reader: FieldReader): TokenEcho {
  return { incarnation: reader.hex(16), sequence: reader.u48(), agoMs: reader.u32() };
}

function encodeFacts(facts: TokenFacts): Uint8Array {
  const writer = createFieldWriter();
  writer.u8(STATES.indexOf(facts.state));
  writer.text(facts.configHash);
  writer.u48(facts.cibVersion.adminEpoch);
  writer.u48(facts.cibVersion.epoch);
  writer.u48(facts.cibVersion.numUpdates);
  const holds = facts.holds.slice(0, TOKEN_HOLDS_MAX);
  writer.u8(holds.length);
  for (const address of holds) writer.text(address);
  writer.text(facts.release);
  return writer.finish();
}

function recallFacts(
  bytes: Uint8Array,
  stance: TokenFacts["stance"],
  memory: FactsMemory | undefined,
): TokenFacts {
  const known = memory?.known;
  if (known && known.facts.stance === stance && asBuffer(known.bytes).equals(bytes))
    return known.facts;
  const reader = createFieldReader(bytes);
  const facts = { ...readFacts(reader), stance };
  reader.finish();
  memory?.note({ facts, bytes });
  return facts;
}

function readFacts(reader: FieldReader): Omit<TokenFacts, "stance"> {
  const state = STATES[reader.u8()];
  if (state === undefined) throw new MalformedError("unknown node state");
  return {
    state,
    configHash: reader.text(),
    cibVersion: { adminEpoch: reader.u48(), epoch: reader.u48(), numUpdates: reader.u48() },
    holds: readList(reader, TOKEN_HOLDS_MAX, () => reader.text()),
    release: reader.text(),
  };
}

function readList<T>(reader: FieldReader, max: number, readOne: () => T): readonly T[] {
  const count = reader.u8();
  if (count > max) throw new MalformedError(`list of ${count}: at most ${max}`);
  return Array.from({ length: count }, readOne);
}

const FIELDS_BYTES = 7 + 8 + 8 + 6 + 6 + 4 + 2 + 2;

/** Most bytes of a text that one message packet carries. */
export const FRAGMENT_BYTES_MAX = BODY_BYTES_MAX - FIELDS_BYTES;

/** Seals messages of this process and opens those of the peer. */
export interface MessageCodec {
  seal(link: number, packet: MessagePacket): Uint8Array;
  open(packet: Uint8Array): OpenedMessage | RefusedPacket;
}

/** A message packet that was sealed with the shared secret by node `from`. */
export interface OpenedMessage {
  readonly kind: "opened";
  readonly from: number;
  readonly link: number;
  readonly packet: MessagePacket;
}

/** Makes the codec for the lifetime of one process; see `createSealer` about its incarnation. */
export function createMessageCodec(
  settings: Omit<SealSettings, "packetKind">,
  sender: SealSender,
): MessageCodec {
  const seal = createSealer({ ...settings, packetKind: "message" }, sender);
  const open = createOpener({ ...settings, packetKind: "message" });
  return {
    seal: (link, packet) => seal(link, encodeMessage(packet)),
    open: (sealed) => {
      const opened = open(sealed);
      if (opened.kind === "refused") return opened;
      const packet = decodeMessage(opened.body);
      // The incarnation inside must be the one whose key sealed it.
      if (packet === null || packet.fromIncarnation !== opened.incarnation) {
        return { kind: "refused", cause: "malformed" };
      }
      return { kind: "opened", from: opened.from, link: opened.link, packet };
    },
  };
}

/** A message packet as bytes, at most `BODY_BYTES_MAX` with a fragment of the greatest size. */
export function encodeMessage(packet: MessagePacket): Uint8Array {
  const writer = createFieldWriter();
  writer.u8(packet.ring.representative);
  writer.u48(packet.ring.seq);
  writer.hex(packet.fromIncarnation);
  writer.hex(packet.toIncarnation);
  writer.u48(packet.sequence);
  writer.u48(packet.ack);
  writer.u32(packet.ackMask >>> 0);
  writer.u16(packet.fragmentIndex);
  writer.u16(packet.fragmentCount);
  writer.bytes(packet.bytes);
  return writer.finish();
}

/** The packet of these bytes, or null when they are malformed. */
export function decodeMessage(body: Uint8Array): MessagePacket | null {
  return readOrNull(body, (reader) => ({
    ring: { representative: reader.u8(), seq: reader.u48() },
    fromIncarnation: reader.hex(16),
    toIncarnation: reader.hex(16),
    sequence: reader.u48(),
    ack: reader.u48(),
    ackMask: reader.u32(),
    fragmentIndex: reader.u16(),
    fragmentCount: reader.u16(),
    bytes: reader.rest(),
  }));
}
