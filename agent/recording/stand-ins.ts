import { HIDDEN, replaceSecret } from "../../base/index.ts";
import type { CibStamp, ShownFile } from "../core/model/index.ts";

/** A digest in the form of `digestText`. */
const DIGEST_CHARACTERS = 14;

/** Stands for each byte of a file that a person asked to see. */
export const FILLER = "~";

/**
 * Replaces each secret by a stand-in. The same secret always gets the same stand-in, of the same
 * length in JSON, so that a replay compares, counts and cuts as the agent did. A digest over a
 * secret would let others try passwords, so it is replaced by the digest over the stand-in.
 */
export class StandIns {
  readonly #bySecret = new Map<string, string>();
  readonly #digests = new Map<string, string>();
  /** Names of parameters that the metadata of agents marks as secret. */
  readonly #names = new Set<string>();
  #hasFiles = false;
  /** Digests of configurations that this core has held; a replay computes them again. */
  readonly #ownStamps = new Set<string>();
  readonly #makeStandIn: (secret: string, count: number) => string;

  /** `makeStandIn` returns the stand-in for a new secret; `count` is the number of earlier ones. */
  constructor(makeStandIn = sameLength) {
    this.#makeStandIn = makeStandIn;
  }

  /** True once there is anything to replace. */
  get areNeeded(): boolean {
    return this.#bySecret.size > 0 || this.#digests.size > 0 || this.#hasFiles;
  }

  /** Parameters of these names are secrets from now on. */
  addNames(names: readonly string[]): void {
    for (const name of names) this.#names.add(name);
  }

  /** Two digests of the same thing: with its secrets, and with their replacements. */
  addDigest(real: string, shown: string): void {
    if (real !== shown) this.#digests.set(real, shown);
  }

  /** As `addDigest`, for the digest of a whole configuration. */
  addStamp(real: string, shown: string): void {
    this.#ownStamps.add(real);
    this.addDigest(real, shown);
  }

  /** The text to write for the value of a member with this name. */
  readonly write = (name: string, value: string): string => {
    const digest = value.length === DIGEST_CHARACTERS ? this.#digests.get(value) : undefined;
    if (digest !== undefined) return digest;
    const isSecret = this.#names.has(name);
    return replaceSecret({ name, value, isSecret }, (secret) => this.#standIn(secret));
  };

  /** As `write`, for all strings in a JSON value. Returns the same object if nothing changes. */
  replace<Value>(value: Value, name?: string): Value;
  replace(value: unknown, name = ""): unknown {
    if (typeof value === "string") return this.write(name, value);
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
    if (Array.isArray(value)) {
      const items = value.map((each: unknown) => this.replace(each));
      return items.some((each, at) => each !== value[at]) ? items : value;
    }
    if (isShownFile(value)) return this.#replaceFile(value);
    if (isStamp(value)) this.#hideForeignStamp(value.digest);
    let isSame = true;
    const members = Object.entries(value).map(([key, inner]: [string, unknown]) => {
      const shown = this.replace(inner, key);
      isSame &&= shown === inner;
      return [key, shown];
    });
    return isSame ? value : Object.fromEntries(members);
  }

  /** A text for people without the secrets that are known. */
  inWords(text: string): string {
    const known = [...this.#bySecret.keys()].filter((secret) => secret.length > 3);
    return known.reduce((left, secret) => left.replaceAll(secret, HIDDEN), text);
  }

  /**
   * Hides the digest of a configuration that this process has never held, because others may know
   * all of that configuration except a password. It is only compared with other such digests, so
   * any distinct text will do.
   */
  #hideForeignStamp(digest: string): void {
    if (this.#ownStamps.has(digest) || this.#digests.has(digest)) return;
    this.#digests.set(digest, String(this.#digests.size).padStart(DIGEST_CHARACTERS, "-"));
  }

  /** No decision depends on the content of a file, so only its length is kept. */
  #replaceFile(file: ShownFile): ShownFile {
    if (file.text === "") return file;
    this.#hasFiles = true;
    return { ...file, text: FILLER.repeat(jsonBytes(file.text)) };
  }

  #standIn(secret: string): string {
    const known = this.#bySecret.get(secret);
    if (known !== undefined) return known;
    const standIn = this.#makeStandIn(secret, this.#bySecret.size);
    this.#bySecret.set(secret, standIn);
    return standIn;
  }
}

/** A stand-in of the same length in JSON, different for each secret. */
function sameLength(secret: string, count: number): string {
  const length = jsonBytes(secret);
  return count.toString(36).padStart(length, "*").slice(-length);
}

/** Bytes of a text within JSON, without its quotes. */
function jsonBytes(text: string): number {
  return new TextEncoder().encode(JSON.stringify(text)).length - 2;
}

function isStamp(value: object): value is CibStamp {
  return "version" in value && "digest" in value && Object.keys(value).length === 2;
}

function isShownFile(value: object): value is ShownFile {
  return "name" in value && "text" in value && "problem" in value;
}
