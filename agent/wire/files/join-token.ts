/** The secret of a cluster: in its file, and in the line that a second host joins with. */
import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { asList, parseJson } from "../../../base/index.ts";
import type { Problem } from "../../core/model/index.ts";

// The line that takes a cluster's two files to the other host.
//
// `lbc2:BODY:SUM` has the keys as bytes, each after its length, then the compressed `cluster.yaml`;
// it fills two rows of a terminal. `lbc1` is for a key file that was written by hand. It has both
// files unchanged in JSON, and fills two dozen rows.

/**
 * A typical `cluster.yaml`, as the dictionary for compressing join tokens: the more of it a file
 * repeats, the shorter its token. It is part of the format `lbc2` and must never change, even when
 * the file does, because both hosts need the same bytes.
 */
const JOIN_TOKEN_DICTIONARY = `\
# What the two nodes of this cluster need before they can talk. The same bytes have to be on
# both hosts: nodes with different files do not take over from each other. After an edit,
# copy the file to the other host and restart lb-agent on both.
name: "webcluster"
# One address for each link, in the same order on both nodes; at most two links.
nodes:
  - id: 1
    name: "ip1"
    addresses: ["192.168.33.18"]
  - id: 2
    name: "ip2"
    addresses: ["192.168.33.19"]
# udpu: unicast, passes everywhere; udp: multicast.
transport: udpu
# UDP port of the tokens; messages use the next one. Both have to be open between the nodes.
port: 5405
# fast (token 200 ms), lan (1000 ms) or vm (5000 ms: survives snapshots and live migration).
profile: lan
# A node that was not heard for this long is lost.
token_timeout_ms: 1000
quorum:
  # With two_node one vote is enough, so that the node that is left goes on.
  two_node: 1
  expected_votes: 1
  # 1: a node that starts waits for its peer, for ever or until \`lbctl quorum unblock\`.
  wait_for_all: 0
  # With wait_for_all 0: how long a node that starts alone waits for its peer before it
  # starts resources alone. 0: not at all (CMAN_QUORUM_TIMEOUT=0), which risks two active
  # nodes when both start while the network between them is down.
  quorum_timeout_ms: 5000
`;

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

// The file of the shared secret: one line, and a second one while the secret is being replaced.

/** Bytes of a new shared secret. */
export const AUTHKEY_BYTES = 32;

const LINES_MAX = 2;

/** The secrets of an `authkey` file in hexadecimal: never logged, never in an argument list. */
export interface Authkeys {
  /** The secret that this node seals with, and accepts. */
  readonly authkeyHex: string;
  /** A second secret that it accepts during a rotation, the next or the previous one; else null. */
  readonly otherAuthkeyHex: string | null;
}

/** The secrets of an `authkey` file, or null when it is damaged or one of them too short. */
export function parseAuthkeys(text: string): Authkeys | null {
  const lines = text.trim().toLowerCase().split("\n");
  if (lines.length > LINES_MAX) return null;
  if (!lines.every((line) => /^(?:[0-9a-f]{2}){32,128}$/.test(line))) return null;
  const [authkeyHex = "", otherAuthkeyHex = null] = lines;
  return authkeyHex === otherAuthkeyHex ? null : { authkeyHex, otherAuthkeyHex };
}

/** The text of an `authkey` file. */
export function encodeAuthkeys({ authkeyHex, otherAuthkeyHex }: Authkeys): string {
  return otherAuthkeyHex === null ? `${authkeyHex}\n` : `${authkeyHex}\n${otherAuthkeyHex}\n`;
}
