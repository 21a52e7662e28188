/** The certificates in a running HAProxy: compares them with their files, and replaces them. */
import { existsSync } from "node:fs";
import { oneLine, type RuntimeItem } from "../../../base/index.ts";
import {
  type CertificatePair,
  isTouched,
  listCompanions,
  readText,
  splitCertificates,
  stampFile,
} from "../../../linux/host-checks/index.ts";
import { askAsAdmin, askEach } from "../ask-haproxy.ts";
import { escapeWord } from "./pattern-lists.ts";
import type { RunningHaproxy } from "./read-patterns.ts";

const REFUSAL_CHARACTERS = 200;
/** An empty line would end the payload, so only the blocks of a file are sent. */
const PEM_BLOCK = /^-----BEGIN [A-Z0-9 ]+-----$[^-]*^-----END [A-Z0-9 ]+-----$/gm;

/** For each file that was found loaded: the worker and the stamps of the files at that time. */
const confirmed = new Map<string, string>();

/** The certificates that `commit ssl cert` has replaced while their files stayed as they were. */
export async function listReplacedCertificates(
  server: RunningHaproxy,
): Promise<readonly RuntimeItem[]> {
  if (server.config.certificates.length === 0) return [];
  const [listed] = await askEach(server, ["show ssl cert"]);
  const paths = (listed ?? []).filter(
    (line) => line.startsWith("/") && !isTouched(server.loaded, line),
  );
  const shown = await showCertificates(server, paths);
  return paths.flatMap((name, at) => {
    const digest = shown[at]?.fingerprint ?? "";
    if (digest === "" || digest === describeFile(name).fingerprint) return [];
    return { name, label: `certificate ${name}`, state: "changed", digest };
  });
}

/** The files that were written after the last reload, and that the server has got by its socket. */
export async function listCommittedFiles(server: RunningHaproxy): Promise<readonly string[]> {
  const touched = listTouched(server);
  const stampOf = (pair: CertificatePair): string =>
    [server.loaded.generation, ...filesOf(pair).map(stampFile)].join();
  const isConfirmed = (pair: CertificatePair): boolean =>
    confirmed.get(pair.certificateFile) === stampOf(pair);
  const open = touched
    .filter((pair) => !isConfirmed(pair))
    .map((pair) => ({ path: pair.certificateFile, stamp: stampOf(pair) }));
  const shown = await showCertificates(
    server,
    open.map(({ path }) => path),
  );
  for (const [at, { path, stamp }] of open.entries())
    if (isAsFile(shown[at], path)) confirmed.set(path, stamp);
  return touched.filter(isConfirmed).flatMap(filesOf);
}

/**
 * Gives the server those of these files that it has not read, without a reload. Returns how many
 * certificates it has taken, or the reason why a reload is needed.
 */
export async function commitCertificates(
  server: RunningHaproxy,
  paths: readonly string[],
): Promise<number | string> {
  const due = listTouched(server).filter((pair) => filesOf(pair).some((f) => paths.includes(f)));
  for (const pair of due) {
    const problem = await commit(server, pair);
    if (problem !== null) return problem;
  }
  return due.length;
}

async function commit(server: RunningHaproxy, pair: CertificatePair): Promise<string | null> {
  const { certificateFile: path } = pair;
  const companion = listCompanions(path).find(existsSync);
  if (companion !== undefined) return `only a reload reads ${companion}`;
  const text = filesOf(pair)
    .map(readText)
    .join("\n")
    .replace(/\uFEFF|[ \t\r]+$/gm, "");
  const payload = (text.match(PEM_BLOCK) ?? []).join("\n").replace(/\n+/g, "\n");
  const name = escapeWord(path);
  const order = async (command: string, expected: RegExp): Promise<string | null> => {
    const answer = await askAsAdmin(server, command);
    if (answer?.kind !== "answered") return answer?.reason ?? "haproxy has no socket";
    if (expected.test(answer.text)) return null;
    // After a refused payload, further answers may quote lines of the key.
    const [first = ""] = answer.text.trim().split("\n");
    return `haproxy answered "${oneLine(first, REFUSAL_CHARACTERS)}"`;
  };
  const refusal = await order(`set ssl cert ${name} <<\n${payload}\n`, /^Transaction (?:cre|upd)/m);
  if (refusal !== null) return refusal;
  const problem = await order(`commit ssl cert ${name}`, /Success!/);
  // An open transaction would block the operator's next one.
  if (problem !== null) await askAsAdmin(server, `abort ssl cert ${name}`);
  const [shown] = await showCertificates(server, [path]);
  return problem ?? (isAsFile(shown, path) ? null : `haproxy does not show the new ${path}`);
}

/** What the socket shows of a certificate: its SHA-1, and the common names of its chain. */
interface Shown {
  readonly fingerprint: string;
  readonly chain: readonly string[];
}

async function showCertificates(server: RunningHaproxy, paths: readonly string[]) {
  const commands = paths.map((path) => `show ssl cert ${escapeWord(path)}`);
  return (await askEach(server, commands)).map((lines): Shown => {
    const text = lines?.join("\n") ?? "";
    const chain = (text.match(/^Chain Subject: .*/gm) ?? []).map(commonName);
    return { fingerprint: /^SHA1 FingerPrint: (\w+)/m.exec(text)?.[1] ?? "", chain };
  });
}

function describeFile(path: string): Shown {
  const [first, ...chain] = splitCertificates(readText(path));
  return {
    fingerprint: first?.fingerprint.replaceAll(":", "") ?? "",
    chain: chain.map(({ subject = "" }) => commonName(subject)),
  };
}

/** Only the first plain characters, because the two programs escape others differently. */
function commonName(subject: string): string {
  return /\bCN=([\w .-]*)/.exec(subject)?.[1] ?? "";
}

function isAsFile(shown: Shown | undefined, path: string): boolean {
  const { fingerprint, chain } = describeFile(path);
  return (
    fingerprint !== "" && shown?.fingerprint === fingerprint && `${shown.chain}` === `${chain}`
  );
}

function listTouched({ config, loaded }: RunningHaproxy): readonly CertificatePair[] {
  return config.certificates.filter((pair) => filesOf(pair).some((one) => isTouched(loaded, one)));
}

function filesOf({ certificateFile, keyFile }: CertificatePair): readonly string[] {
  return keyFile === null ? [certificateFile] : [certificateFile, keyFile];
}
