import { HIDDEN, replaceSecret } from "../core/base/index.ts";
import type { CibStamp, ShownFile } from "../core/model/index.ts";

/** A digest in the form of `digestText`. */
const DIGEST_CHARACTERS = 14;

/** Stands for each byte of a file that a person asked to see. */
export const FILLER = "~";

/**
 * Replaces each secret by a text, always by the same one for the same secret, and of the same
 * length in JSON: so a replay compares, counts and cuts as the agent did. A digest over a secret
 * would let others try passwords until one fits: the digest over its replacement takes its place.
 */
export class StandIns {
  readonly #bySecret = new Map<string, string>();
  readonly #digests = new Map<string, string>();
  /** Names of parameters that hold secrets by what the metadata of agents say. */
  readonly #names = new Set<string>();
  #hasFiles = false;
  /** Digests of configurations that the core has had: it makes the same ones in a replay. */
  readonly #ownStamps = new Set<string>();
  readonly #makeStandIn: (secret: string, count: number) => string;

  /** `makeStandIn` gives the text for the next secret; `count` were replaced before. */
  constructor(makeStandIn = asLong) {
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

  /** The same for the digest of a whole configuration. */
  addStamp(real: string, shown: string): void {
    this.#ownStamps.add(real);
    this.addDigest(real, shown);
  }

  /** The text that may be written for this value of a member of this name. */
  readonly write = (name: string, value: string): string => {
    const digest = value.length === DIGEST_CHARACTERS ? this.#digests.get(value) : undefined;
    if (digest !== undefined) return digest;
    const isSecret = this.#names.has(name);
    return replaceSecret({ name, value, isSecret }, (secret) => this.#standIn(secret));
  };

  /** The same for a value of JSON with all in it; the value itself where nothing changes. */
  replace<Value>(value: Value, name?: string): Value;
  replace(value: unknown, name = ""): unknown {
    if (typeof value === "string") return this.write(name, value);
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
    if (Array.isArray(value)) {
      const items = value.map((each: unknown) => this.replace(each));
      return items.some((each, at) => each !== value[at]) ? items : value;
    }
    if (isShownFile(value)) return this.#replaceFile(value);
    if (isStamp(value)) this.#hideStranger(value.digest);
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
   * The digest of a configuration that this process has never had: others may know it but for a
   * password. It is only compared with other such digests, so any other text will do.
   */
  #hideStranger(digest: string): void {
    if (this.#ownStamps.has(digest) || this.#digests.has(digest)) return;
    this.#digests.set(digest, String(this.#digests.size).padStart(DIGEST_CHARACTERS, "-"));
  }

  /** Nothing is decided from what is in a file, so its length is enough. */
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

/** A text of the same length in JSON, another one for each secret. */
function asLong(secret: string, count: number): string {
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
