/**
 * The line that takes a cluster's two files to the other host.
 *
 * `lbc2:BODY:SUM` has the keys as bytes, each after its length, then the compressed `cluster.yaml`;
 * it fills two rows of a terminal. `lbc1`, which older releases print, has both files unchanged in
 * JSON, and fills two dozen rows.
 */

import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { asList, parseJson } from "../../../base/index.ts";
import type { Problem } from "../../core/model/index.ts";
import { encodeAuthkeys, parseAuthkeys } from "./authkey-file.ts";
import { JOIN_TOKEN_DICTIONARY } from "./join-token-dictionary.ts";

const CHECKSUM_DIGITS = 8;
const TOKEN_MAX = 65_536;
const CONFIG_MAX_BYTES = 65_536;
const DICTIONARY = Buffer.from(JOIN_TOKEN_DICTIONARY);

/** The exact texts of `cluster.yaml` and `authkey`. */
export interface ClusterTexts {
  readonly config: string;
  readonly authkey: string;
}

/** One line without blanks, `lbc2:…`. It holds the shared secret: as secret as the authkey. */
export function encodeJoinToken({ config, authkey }: ClusterTexts): string {
  const keys = parseAuthkeys(authkey);
  // An authkey file that was written by hand is carried unchanged, byte for byte.
  if (keys === null || encodeAuthkeys(keys) !== authkey) {
    return seal("lbc1", Buffer.from(JSON.stringify([config, authkey])));
  }
  const packed = [keys.authkeyHex, keys.otherAuthkeyHex ?? ""].map((hex) =>
    Buffer.concat([Buffer.of(hex.length / 2), Buffer.from(hex, "hex")]),
  );
  const rest = deflateRawSync(config, { level: 9, dictionary: DICTIONARY });
  return seal("lbc2", Buffer.concat([...packed, rest]));
}

/** The texts of a token, or its problem. A problem never quotes the token, which is secret. */
export function parseJoinToken(line: string): ClusterTexts | Problem {
  const text = line.trim();
  const [prefix, body = "", sum] = text.split(":");
  const open = prefix === "lbc1" ? openTexts : prefix === "lbc2" ? openPacked : null;
  if (open === null || text.length > TOKEN_MAX) {
    return problem("not a token", 'must be the line that "lbctl cluster token" prints');
  }
  if (sum !== checksum(body)) {
    return problem("damaged or cut off", 'must be the whole line of "lbctl cluster token"');
  }
  return (
    open(Buffer.from(body, "base64url")) ??
    problem("damaged", 'must be the line that "lbctl cluster token" prints')
  );
}

function seal(prefix: string, bytes: Buffer): string {
  const body = bytes.toString("base64url");
  return `${prefix}:${body}:${checksum(body)}`;
}

function openTexts(bytes: Buffer): ClusterTexts | null {
  const [config, authkey] = asList(parseJson(bytes.toString()));
  return typeof config === "string" && typeof authkey === "string" ? { config, authkey } : null;
}

function openPacked(bytes: Buffer): ClusterTexts | null {
  const authkeyHex = keyAt(bytes, 0);
  const otherAt = 1 + authkeyHex.length / 2;
  const otherAuthkeyHex = keyAt(bytes, otherAt) || null;
  const configAt = otherAt + 1 + (otherAuthkeyHex ?? "").length / 2;
  const config = inflate(bytes.subarray(configAt));
  return config === null
    ? null
    : { config, authkey: encodeAuthkeys({ authkeyHex, otherAuthkeyHex }) };
}

/** The key whose length byte is at offset `at`, in hexadecimal. */
function keyAt(bytes: Buffer, at: number): string {
  return bytes.toString("hex", at + 1, at + 1 + (bytes[at] ?? 0));
}

function inflate(bytes: Buffer): string | null {
  try {
    const options = { dictionary: DICTIONARY, maxOutputLength: CONFIG_MAX_BYTES };
    return inflateRawSync(bytes, options).toString();
  } catch (error) {
    // Only a handmade token has a correct checksum and a damaged body.
    if (error instanceof Error && "code" in error) return null;
    throw error;
  }
}

function checksum(body: string): string {
  return createHash("sha256").update(body).digest("hex").slice(0, CHECKSUM_DIGITS);
}

function problem(found: string, expected: string): Problem {
  return { code: "bad-token", path: "cluster token", found, expected };
}
