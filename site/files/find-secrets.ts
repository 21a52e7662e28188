/** Recognizes the files of a folder that not every user may read. */
import { createPrivateKey } from "node:crypto";
import type { HandedFile } from "../plan/choose-access.ts";

const PEM_KEY = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----\s+[\w+/]/;
/** HAProxy's keys of TLS tickets: lines of base64, and nothing else. */
const BASE64_LINE = /^[A-Za-z0-9+/]{40,}={0,2}$/;
/** The sizes of the same keys for httpd and nginx, which are random bytes. */
const TICKET_KEY_BYTES = [48, 80];
const KEY_NAME = /\.(?:keys?|p12|pfx|jks|keytab)$/i;
const KEY_BYTES_MAX = 16_384;
/** A user with a hash or a password, as `htpasswd` and `htdigest` write it. */
const LOGIN_LINE = /^[^\s:#]+:(?:\$\w+\$\S|\{[A-Z0-9]+\}\S|[^:\n]*:[0-9a-f]{32}\r?$)/;
const PASSWORDS_NAME = /(?:passwd|htdigest|htusers)$/;

/** Whether a file has a private key, or only looks like one. */
export function findKey(path: string, bytes: Buffer): HandedFile["key"] {
  if (bytes.includes("PRIVATE KEY-----") && PEM_KEY.test(bytes.toString("latin1"))) return "sure";
  if (KEY_NAME.test(path)) return "likely";
  if (bytes.length === 0 || bytes.length > KEY_BYTES_MAX) return null;
  if (isDerKey(bytes)) return "sure";
  const text = bytes.toString("latin1");
  const isRandom = TICKET_KEY_BYTES.includes(bytes.length) && /[^\P{Cc}\s]/u.test(text);
  const isEncoded = text
    .trim()
    .split(/\r?\n/)
    .every((line) => BASE64_LINE.test(line));
  return isRandom || isEncoded ? "likely" : null;
}

function isDerKey(key: Buffer): boolean {
  const isSequence = key[0] === 0x30;
  return (
    isSequence &&
    (["pkcs8", "pkcs1", "sec1"] as const).some((type) => {
      try {
        return createPrivateKey({ key, format: "der", type }).type === "private";
      } catch {
        return false; // It is no key of this type.
      }
    })
  );
}

/** True for a file with the logins of a site. */
export function hasPasswords(path: string, bytes: Buffer): boolean {
  const lines = bytes.toString("latin1", 0, 1024).split("\n");
  const first = lines.find((line) => line.trim() !== "" && !line.startsWith("#"));
  return PASSWORDS_NAME.test(path) || LOGIN_LINE.test(first ?? "");
}
