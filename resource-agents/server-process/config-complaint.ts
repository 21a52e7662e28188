/**
 * A server's complaint about a mistake in its configuration: the file and the line first, once, and
 * then the server's own words.
 */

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
