/** Asks a running server which certificate it presents for its names, a few at a time. */
import { createHash, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import {
  describeCertificate,
  parseCertificates,
  readCertificates,
} from "../../../linux/host-checks/index.ts";
import { readServedCertificate } from "../../../linux/web-checks/index.ts";
import type { ServedListener } from "../../../resource-agents/contract.ts";
import type { ComparedFact, PresentedCertificates } from "../../core/model/index.ts";

const HANDSHAKE_MS = 2000;
/** Handshakes in one inspection. More could reach a server's limit for one client. */
const ASKED_MAX = 4;
/** A name is asked for again after this time, or when its turn comes. A server may log each. */
const REST_MS = 300_000;
/** Names that an inspection carries to the peer. */
const NAMES_MAX = 1000;
const FINGERPRINT_DIGITS = 8;

/** A server, and the certificate files that it has read. */
export interface Presenting {
  readonly resource: string;
  readonly generation: string;
  readonly facts: readonly ComparedFact[];
  readonly listeners: readonly ServedListener[];
  /** True: somebody has asked for the present state, so no name rests. */
  readonly isAsked: boolean;
}

/** `value` is null if the handshake has failed. */
type Answers = Map<string, { readonly atMs: number; readonly value: string | null }>;

export class PresentedNames {
  readonly #known = new Map<string, { readonly inputs: string; readonly answers: Answers }>();
  readonly #nowMs: () => number;

  constructor(nowMs = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  async find(server: Presenting): Promise<PresentedCertificates> {
    const files = server.facts.filter(({ kind }) => kind === "certificate");
    const leaves = files.flatMap(({ name }) => {
      const read = readCertificates(name);
      return read.kind === "read" ? read.facts : [];
    });
    const places = listPlaces(server.listeners, leaves);
    const answers = this.#answersOf(server, files);
    const nowMs = this.#nowMs();
    const askedAtMs = (site: string): number => answers.get(site)?.atMs ?? -REST_MS;
    const inTurn = [...places].sort(([a], [b]) => askedAtMs(a) - askedAtMs(b));
    // An old worker may have answered just after a reload, so such a name does not rest.
    const unfiled = inTurn.filter(([site]) => answers.get(site)?.value).slice(0, ASKED_MAX / 2);
    // HAProxy may log each handshake as an error, and its socket shows what changes at run time.
    const rested = inTurn.filter(([site, { logsEmptyConnections }]) => {
      const isSettled = logsEmptyConnections === true && answers.get(site)?.value === "";
      return server.isAsked || (!isSettled && nowMs - askedAtMs(site) >= REST_MS);
    });
    const due = [...new Set([...unfiled, ...rested])];
    const own = new Set(leaves.map(({ fingerprint }) => fingerprint));
    for (const [site, listener] of due.slice(0, ASKED_MAX)) {
      const served = await askListener(listener, site);
      answers.set(site, { atMs: nowMs, value: served ? describeUnfiled(served, own) : null });
      if (served === undefined) break; // A server that hangs would hold up the inspection.
    }
    // An inspection that has changed is sent and compared as a whole. So the names that have the
    // certificate of their file are reported together, once each name has had its turn.
    const isWhole = answers.size >= places.size;
    return Object.fromEntries(
      [...answers].flatMap(([site, { value }]) =>
        value === null || (value === "" && !isWhole) ? [] : [[site, value]],
      ),
    );
  }

  /** Answers from before a reload or a change of the files say nothing. */
  #answersOf({ resource, generation }: Presenting, files: readonly ComparedFact[]): Answers {
    const inputs = digest(JSON.stringify([generation, files.map(({ value }) => value)]));
    const known = this.#known.get(resource);
    const answers: Answers = known?.inputs === inputs ? known.answers : new Map();
    this.#known.set(resource, { inputs, answers });
    return answers;
  }
}

/** The certificate that this host's listener has for a site, or for any if that is an address. */
export function askListener({ host, port }: ServedListener, site: string) {
  const ip = { "*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1" }[host] ?? host;
  // From the listener's own address: on the standby a virtual one would lead to the other host.
  const place = { host: ip, port, localAddress: ip };
  return readServedCertificate(place, isIP(site) === 0 ? site : "", HANDSHAKE_MS);
}

/** Each name with a listener. Where the configuration names no sites, the certificates do. */
function listPlaces(listeners: readonly ServedListener[], leaves: readonly { site: string }[]) {
  const places = listeners
    .filter(({ speaks }) => speaks === "https")
    .flatMap((listener) => {
      const named = listener.pages.some(({ site }) => site !== "") ? listener.pages : leaves;
      return named.flatMap(({ site }) => (site === "" ? [] : [[site, listener] as const]));
    });
  return new Map(places.slice(0, NAMES_MAX).toReversed());
}

/** "" for a certificate of the server's files, which are compared as files. */
function describeUnfiled(served: X509Certificate, own: ReadonlySet<string>): string {
  const fingerprint = digest(served.raw);
  const read = own.has(fingerprint) ? null : parseCertificates(served.toString());
  if (read?.kind !== "read") return "";
  return `${fingerprint.slice(0, FINGERPRINT_DIGITS)} ${describeCertificate(read.facts)}`;
}

function digest(bytes: string | Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
