/** Issues X.509 certificates for tests, with any dates and without a child process. */
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";

const DAY_MS = 86_400_000;
const ECDSA_WITH_SHA256 = "2a8648ce3d040302";
const [COMMON_NAME, ALTERNATIVE_NAMES, BASIC_CONSTRAINTS] = ["550403", "551d11", "551d13"];
const [INTEGER, BITS, OCTETS, OID, UTF8, UTC_TIME, SEQUENCE, SET] = [2, 3, 4, 6, 12, 23, 48, 49];
const [VERSION, EXTENSIONS, DNS_NAME] = [0xa0, 0xa3, 0x82];
const TRUE = Buffer.from("0101ff", "hex");

/** A certificate and its key, both in PEM form. */
export interface Issued {
  readonly name: string;
  readonly pem: string;
  readonly key: string;
  readonly privateKey: KeyObject;
}

export interface Order {
  /** Absent: it is self-signed. */
  readonly by?: Issued;
  /** The start and the end of its validity, in days from now. */
  readonly days?: readonly [from: number, to: number];
  /** Absent: it has an elliptic key. Such a certificate cannot sign others here. */
  readonly rsaBits?: number;
}

/** A name with a dot gets a server's certificate, and any other name that of an authority. */
export function issueCertificate(name: string, { by, days = [-1, 90], rsaBits }: Order = {}) {
  const { publicKey, privateKey } =
    rsaBits === undefined
      ? generateKeyPairSync("ec", { namedCurve: "P-256" })
      : generateKeyPairSync("rsa", { modulusLength: rsaBits });
  const algorithm = der(SEQUENCE, oid(ECDSA_WITH_SHA256));
  const extension = name.includes(".")
    ? [oid(ALTERNATIVE_NAMES), der(OCTETS, der(SEQUENCE, der(DNS_NAME, Buffer.from(name))))]
    : [oid(BASIC_CONSTRAINTS), TRUE, der(OCTETS, der(SEQUENCE, TRUE))];
  const body = der(
    SEQUENCE,
    der(VERSION, der(INTEGER, Buffer.of(2))),
    der(INTEGER, Buffer.of(1), randomBytes(8)),
    algorithm,
    distinguished(by?.name ?? name),
    der(SEQUENCE, ...days.map(time)),
    distinguished(name),
    publicKey.export({ type: "spki", format: "der" }),
    der(EXTENSIONS, der(SEQUENCE, der(SEQUENCE, ...extension))),
  );
  const signature = der(BITS, Buffer.of(0), sign("sha256", body, by?.privateKey ?? privateKey));
  const lines = der(SEQUENCE, body, algorithm, signature)
    .toString("base64")
    .replace(/.{1,64}/g, "$&\n");
  const pem = `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  const key = String(privateKey.export({ type: "pkcs8", format: "pem" }));
  return { name, pem, key, privateKey };
}

/** The key of a certificate, encrypted with a pass phrase. */
export function lockKey({ privateKey }: Issued): string {
  const locking = { cipher: "aes-128-cbc", passphrase: "secret" };
  return String(privateKey.export({ type: "pkcs8", format: "pem", ...locking }));
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  const { length } = body;
  const long = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...(length < 128 ? [length] : long)), body]);
}

function oid(hex: string): Buffer {
  return der(OID, Buffer.from(hex, "hex"));
}

function distinguished(name: string): Buffer {
  return der(SEQUENCE, der(SET, der(SEQUENCE, oid(COMMON_NAME), der(UTF8, Buffer.from(name)))));
}

function time(days: number): Buffer {
  const text = new Date(Date.now() + days * DAY_MS).toISOString();
  return der(UTC_TIME, Buffer.from(text.replace(/^\d\d|[-:T]|\.\d+/g, "")));
}
