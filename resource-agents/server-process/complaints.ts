/** What a server says when it refuses its files or does not start. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { statOf } from "../../linux/host-checks/index.ts";

// A server's complaint about a mistake in its configuration: the file and the line first, once, and
// then the server's own words.

const FORMS: readonly RegExp[] = [
  // httpd: `AH00526: Syntax error on line 3 of /etc/httpd/conf/httpd.conf:; Invalid command 'Foo'`.
  /^(?:AH[0-9]+: )?Syntax error on line (?<line>[0-9]+) of (?<file>\S+?):[;\s]*(?<words>.+)$/s,
  // nginx: `[emerg] unknown directive "foo" in /etc/nginx/nginx.conf:3`.
  /^\[\w+\]\s+(?<words>.+) in (?<file>\/\S+):(?<line>[0-9]+)$/s,
  // HAProxy: `config : parsing [/etc/haproxy/haproxy.cfg:6] : unknown keyword 'foo'`.
  /^config\s*:\s*parsing \[(?<file>[^\]]+):(?<line>[0-9]+)\]\s*:\s*(?<words>.+)$/is,
];

/**
 * nginx on a certificate or key, with the whole stack of OpenSSL: `[emerg] cannot load certificate
 * "/a.crt": BIO_new_file() failed (SSL: error:80000002:system library::No such file or …)`.
 */
const OF_OPENSSL = new RegExp(
  "^\\[\\w+\\]\\s+(?<what>.+?)(?:: \\w+\\(\\))? failed " +
    "\\(SSL: error:\\w+:[^:]*:[^:]*:(?<reason>[^:)]+).*\\)$",
  "s",
);

/**
 * Moves file and line to the front of a complaint; one in an unknown form is left as it is. An
 * OpenSSL error stack is cut to its first reason.
 */
export function placeFirst(complaint: string): string {
  const { what, reason } = OF_OPENSSL.exec(complaint)?.groups ?? {};
  if (what !== undefined && reason !== undefined) {
    return `${what.replace(/^SSL_CTX_use_PrivateKey\((".+")\)$/, "key $1")}: ${reason}`;
  }
  for (const form of FORMS) {
    const { file, line, words } = form.exec(complaint)?.groups ?? {};
    if (file !== undefined && words !== undefined) return `${file}:${line}: ${words}`;
  }
  return complaint;
}

/** Puts the file in front of a complaint, unless that begins with a file and line already. */
export function withFile(file: string, complaint: string): string {
  return /^\S+:[0-9]+: /.test(complaint) ? complaint : `${file}: ${complaint}`;
}

/** Advice for a mistake in a configuration: the command only verifies the fix. */
export function verifyWith(words: readonly string[]): string {
  return `correct it, then verify: ${words.join(" ")}`;
}

/** The message for a reload that succeeded, but after which the next monitor will fail. */
export function reloadedBut(problem: string): string {
  const remedy = "correct this and reload again before the next monitor fails and restarts it";
  return `reloaded, but ${problem}; ${remedy}`;
}

/** Limit on the new text that is read: a busy log may grow by more. */
const ADDED_MAX_BYTES = 64 * 1024;
/** Number of complaints that are quoted: the first ones give the cause, later ones its effects. */
const COMPLAINTS_MAX = 2;
const LINE_MAX_CHARACTERS = 1000;
/** Lines about a request. They explain no start or reload, and have text from a client. */
const OF_REQUEST = /, client: |\[(?:client|remote) /;
const SERIOUS = /\[(?:\w+:)?(?:emerg|alert|crit|error)\]/;
/** Lines that only report progress, and give no reason. */
const HARMLESS = /\[(?:\w+:)?(?:warn|notice|info|debug|trace[1-8])\]/;
/** Time, module and process that httpd puts before its words; time and process of nginx. */
const HTTPD_PREFIX = /^\[[^\]]+\] \[[^\]]+\] (?:\[pid [^\]]+\] )?/;
const NGINX_PREFIX = /^[0-9]{4}\/[0-9/]+ [0-9:]+ (\[\w+\]) [0-9]+#[0-9]+:(?: \*[0-9]+)?/;

/** The length of a log at some instant. */
export interface LogMark {
  readonly path: string;
  readonly inode: number;
  readonly sizeBytes: number;
}

/**
 * Marks the end of a log; a missing file counts as empty. Null when the server logs to no file, and
 * for a pipe: opening one that has no writer would block this process forever.
 */
export function markLog(path: string | null): LogMark | null {
  if (path === null) return null;
  const stat = statOf(path);
  return stat?.isFIFO() ? null : { path, inode: stat?.ino ?? 0, sizeBytes: stat?.size ?? 0 };
}

/** The text that was logged since the mark, at most its first 64 KiB; "": none, or not known. */
export function readSince(mark: LogMark | null): string {
  if (mark === null) return "";
  try {
    const file = openSync(mark.path, "r");
    try {
      const { ino, size } = fstatSync(file);
      // Another file took its place, or it was emptied: all of it is new.
      const isSame = ino === mark.inode && size >= mark.sizeBytes;
      const from = isSame ? mark.sizeBytes : 0;
      const buffer = Buffer.alloc(Math.min(size - from, ADDED_MAX_BYTES));
      const length = readSync(file, buffer, 0, buffer.length, from);
      return buffer.toString("utf8", 0, length);
    } finally {
      closeSync(file);
    }
  } catch {
    return ""; // The log is not a file, or was never created.
  }
}

/**
 * The first errors in a server's log text. If it has none, the last line without a level, or "".
 */
export function findComplaint(text: string): string {
  const lines = text
    .split("\n")
    .filter((line) => line.trim() !== "" && !HARMLESS.test(line) && !OF_REQUEST.test(line))
    .map((line) => line.slice(0, LINE_MAX_CHARACTERS));
  const serious = lines.filter((line) => SERIOUS.test(line)).slice(0, COMPLAINTS_MAX);
  const complaints = (serious.length > 0 ? serious : lines.slice(-1)).map((line) =>
    line.replace(HTTPD_PREFIX, "").replace(NGINX_PREFIX, "$1").trim(),
  );
  return [...new Set(complaints)].join("; ");
}
