/** The packages, built once for all tests that look at them. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repositoryRoot } from "../../lab/repository-root.ts";

/** A call may install npm packages and build the programs first, on a machine that may be busy. */
export const BUILD_MAX_MS = 900_000;
/** Some time; the one of the commit is not known in a checkout without its history. */
const TIME_SECONDS = "1780000000";

/** Two builds of the same sources. */
export interface BuiltPackages {
  /** Holds `rpm`, the file's path, and so on. */
  readonly folder: string;
  readonly rpm: string;
  readonly deb: string;
  /** The packages with the names of Pacemaker's tools. */
  readonly toolsRpm: string;
  readonly toolsDeb: string;
  /** The packages with the page in Cockpit. */
  readonly cockpitRpm: string;
  readonly cockpitDeb: string;
  /** SHA-256 of each file by its name, of both builds. */
  readonly digests: readonly Readonly<Record<string, string>>[];
}

let built: BuiltPackages | undefined;

/** The first call builds them. They are removed when this process ends. */
export function sharedPackages(): BuiltPackages {
  built ??= buildTwice();
  return built;
}

/** Builds twice, the second time under another language, time zone and umask. */
function buildTwice(): BuiltPackages {
  const folder = mkdtempSync(join(tmpdir(), "lb-packages-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const first = join(folder, "first");
  const second = join(folder, "second");
  build(first, { command: "umask 022", environment: { TZ: "UTC" } });
  const elsewhere = { TZ: "Asia/Tokyo", LANG: "C.UTF-8", HOME: folder };
  build(second, { command: "umask 077", environment: elsewhere });
  const named = (pattern: RegExp): string => {
    const name = readdirSync(first).find((each) => pattern.test(each));
    if (name === undefined) throw new Error(`no package ${pattern} was built`);
    return join(first, name);
  };
  return {
    folder: first,
    rpm: named(/^lb-cluster-\d.*\.rpm$/),
    deb: named(/^lb-cluster_.*\.deb$/),
    toolsRpm: named(/-tools-.*\.rpm$/),
    toolsDeb: named(/-tools_.*\.deb$/),
    cockpitRpm: named(/-cockpit-.*\.rpm$/),
    cockpitDeb: named(/-cockpit_.*\.deb$/),
    digests: [first, second].map(digestsIn),
  };
}

function build(
  output: string,
  how: { readonly command: string; readonly environment: Readonly<Record<string, string>> },
): void {
  const script = `${how.command}; exec bash scripts/package.sh --without-node --output ${output}`;
  const { status, stderr, stdout } = spawnSync("bash", ["-c", script], {
    cwd: repositoryRoot(),
    encoding: "utf8",
    timeout: BUILD_MAX_MS,
    env: { ...process.env, ...how.environment, SOURCE_DATE_EPOCH: TIME_SECONDS },
  });
  if (status !== 0) throw new Error(`the packages were not built: ${stdout}${stderr}`);
}

/** SHA-256 of each file of a folder by its name. */
export function digestsIn(folder: string): Readonly<Record<string, string>> {
  const digest = (name: string): string =>
    createHash("sha256")
      .update(readFileSync(join(folder, name)))
      .digest("hex");
  const names = readdirSync(folder).toSorted();
  return Object.fromEntries(names.map((name) => [name, digest(name)]));
}
