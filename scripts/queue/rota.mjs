// Decides which parts of `rota-table.mjs` a run leaves out. It needs no history of git, which a
// shallow clone lacks: `released-subjects.json` has a digest of each subject at the last release.
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { ROTA, TURN_COUNT } from "./rota-table.mjs";

export const RELEASED_FILE = new URL("released-subjects.json", import.meta.url);
const DIGEST_LENGTH = 12;
/** Pages and quick tests that lie in the folder of a subject. */
const NO_SUBJECT = /\.(?:md|test\.ts)$/;
/** No part follows a link or a "see" to the manual, whose pages move. */
const PAGE_REFERENCE = /(?<=\]\(|see )[./]*docs\/[\w/-]+\.md(?:#[\w-]+)?/g;

/** The digest of each path of the rota, in a tree of sources. */
export function digestSubjects(root) {
  const paths = new Set(ROTA.flatMap(({ subject }) => subject).toSorted());
  return Object.fromEntries([...paths].map((path) => [path, digestPath(join(root, path))]));
}

/** Null if there is no such path. */
function digestPath(path) {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return null;
  if (found.isSymbolicLink()) return digest(readlinkSync(path));
  if (!found.isDirectory()) return digestFile(readFileSync(path, "latin1"));
  const names = readdirSync(path)
    .filter((name) => !NO_SUBJECT.test(name))
    .toSorted();
  return digest(JSON.stringify(names.map((name) => [name, digestPath(join(path, name))])));
}

export function digestFile(text) {
  return digest(text.replace(PAGE_REFERENCE, ""));
}

function digest(content) {
  return hash("sha256", content).slice(0, DIGEST_LENGTH);
}

/** The turn of the commit that is checked out; without git, that of the sources. */
export function findTurn(digests) {
  const { status, stdout } = spawnSync("git", ["rev-parse", "HEAD"], { encoding: "utf8" });
  const id = status === 0 ? stdout : digest(JSON.stringify(digests));
  return (Number.parseInt(id.slice(0, 8), 16) % TURN_COUNT) + 1;
}

/** The rows of the rota, each with the first path of its subject that has changed, if any. */
export function listTurns(digests, released) {
  const hasChanged = (path) => digests[path] === null || digests[path] !== released[path];
  return ROTA.map(({ name, turn, subject }) => ({ name, turn, changed: subject.find(hasChanged) }));
}

/** Marks the parts that this turn leaves out with the reason, as `run-all.mjs` expects it. */
export function applyRota(parts, rows, turn) {
  return parts.map((part) => {
    const row = rows.find(({ name }) => name === part.name);
    const runs = row === undefined || row.turn === turn || row.changed !== undefined;
    return runs ? part : { ...part, leftOut: `unchanged, runs in turn ${row.turn}` };
  });
}

/** The rows of this checkout, and the release that they were compared with. */
export function readRota() {
  const { commit, digests: released } = JSON.parse(readFileSync(RELEASED_FILE, "utf8"));
  const digests = digestSubjects(".");
  return { release: commit, rows: listTurns(digests, released), turn: findTurn(digests) };
}
