/** Finds a server by its process, wherever its program is installed. */

import { basename, resolve } from "node:path";
import { execaSync } from "execa";
import type { NameValues } from "../../agent/core/model/index.ts";
import { serverNamed } from "../../base/index.ts";
import { listFolder, readLink, readText, statOf } from "../../linux/host-checks/index.ts";

/** Endings that builds add to the name of a program, as in `haproxy-2.8` and `nginx-debug`. */
const VARIANT = /(?:[-.](?:debug|prefork|worker|event)|-?\d+(?:\.\d+)+)$/;

const ASK_MAX_MS = 10_000;

type BuiltInPaths = { readonly base?: string; readonly config?: string };

/** The main process of a server. */
export interface RunningServer {
  readonly pid: number;
  readonly program: string;
  /** Its command line, and the folder in which it runs. */
  readonly words: readonly string[];
  readonly folder: string;
}

/** The main processes of a kind of server on this host, without those of containers. */
export function listRunning(name: string): readonly RunningServer[] {
  const names = Object.keys(serverNamed(name).units);
  const all = listFolder("/proc").flatMap((pid) => {
    const program = readLink(`/proc/${pid}/exe`)?.replace(/ \(deleted\)$/, "") ?? "";
    if (!names.includes(basename(program).replace(VARIANT, ""))) return [];
    const isOfHost = ["pid", "net"].every(
      (kind) => readLink(`/proc/${pid}/ns/${kind}`) === readLink(`/proc/self/ns/${kind}`),
    );
    const status = readText(`/proc/${pid}/status`);
    // The cluster runs the program as root, so any user's "nginx" must not qualify.
    const isTrusted = /^Uid:\s+0\s/m.test(status) || statOf(program)?.uid === 0;
    const parent = Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]);
    return isOfHost && isTrusted ? [{ pid: Number(pid), parent, program }] : [];
  });
  // A syntax test has the same program, but is no daemon and has no workers.
  return all
    .filter(({ parent }) => all.every(({ pid }) => pid !== parent))
    .filter(({ pid, parent }) => parent === 1 || all.some((one) => one.parent === pid))
    .map(({ pid, program }) => ({
      ...{ pid, program, folder: readLink(`/proc/${pid}/cwd`) ?? "/" },
      words: readText(`/proc/${pid}/cmdline`).split(/[\0 ]/),
    }));
}

/** The base folder and the main file that are compiled into a program; empty: it has none. */
export function readBuiltInPaths(name: string, program: string): BuiltInPaths {
  const { builtIn } = serverNamed(name);
  if (builtIn === undefined) return {};
  const { all = "" } = execaSync(program, ["-V"], {
    all: true,
    reject: false,
    timeout: ASK_MAX_MS,
  });
  const read = ([pattern, usual]: readonly [RegExp, string]) => pattern.exec(all)?.[1] ?? usual;
  return { base: read(builtIn.base), config: read(builtIn.config) };
}

/** The parameters that repeat the files and the base folder of a command line. */
export function readCommandLine(
  name: string,
  { words, folder }: Pick<RunningServer, "words" | "folder">,
  builtIn: BuiltInPaths = {},
): NameValues {
  const { config, baseOption } = serverNamed(name);
  const valuesOf = (option: string) => words.filter((_word, at) => words[at - 1] === option);
  const [base] = valuesOf(baseOption).map((path) => resolve(folder, path));
  const [main = builtIn.config, ...others] = valuesOf(config[1]);
  const [first, ...more] = (main === undefined ? [] : [main, ...others]).map((path) =>
    resolve(base ?? builtIn.base ?? folder, path),
  );
  return {
    ...(first !== undefined && { [config[0]]: first }),
    ...(more.length > 0 && { extraconf: more.join(" ") }),
    ...(base !== undefined && { options: `${baseOption} ${base}` }),
  };
}
