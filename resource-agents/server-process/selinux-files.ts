/** Finds logs and working folders whose labels keep a confined server from writing to them. */
import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { type Obstacle, relabelCommand, shellWord } from "../../base/index.ts";
import { readText, statOf } from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { realPath } from "./processes/find-processes.ts";
import { readContexts, SELINUX_FS } from "./selinux-state.ts";
import { pathsOf, type SitePath } from "./site-path.ts";

const DOMAIN = "system_u:system_r:httpd_t:s0";
const NEEDED = { file: ["open", "append"], dir: ["write", "add_name"] } as const;
const TYPES = { file: "httpd_log_t", dir: "httpd_sys_rw_content_t" } as const;
/** In the flags of the kernel's answer: denials of this domain are only logged. */
const PERMISSIVE = 1;
const ANSWER_BYTES = 256;

/** The class of an object in the policy. */
type ObjectClass = keyof typeof NEEDED;

/** For httpd and nginx. A server does not start without its logs; a folder fails some requests. */
export async function checkWrittenLabels(
  context: Pick<ResourceAgentContext, "run">,
  paths: readonly SitePath[],
  isDenied = askPolicy,
): Promise<readonly Obstacle[]> {
  const folders = new Set(pathsOf(paths, "folder"));
  // Other state files are guessed, and may only be read.
  const written = pathsOf(paths, "state").filter(
    (path) => (folders.has(path) || folders.has(dirname(path))) && !/^\/dev\/|\$/.test(path),
  );
  const contexts = await readContexts(context, [...written, ...folders]);
  return written.flatMap((path) => {
    const stat = statOf(path);
    const label = contexts.get(stat === null ? dirname(path) : path);
    const kind = stat?.isFile() ? "file" : "dir";
    const isSpecial = kind === "dir" && stat?.isDirectory() === false;
    if (label === undefined || isSpecial || !isDenied(label, kind)) return [];
    const denial = `"${path}": SELinux does not let httpd_t write to ${label.split(":")[2]}`;
    if (stat === null) return [blocks(`${denial}, the label of its folder`, adviseCreating(path))];
    return [
      (kind === "file" ? blocks : warns)(denial, relabelCommand(realPath(path), TYPES[kind])),
    ];
  });
}

/** Labels only the missing path, because its folder may be as general as /srv. */
function adviseCreating(path: string): string {
  const [tool, type] = /\blogs?\b|_log$/.test(path) ? ["touch", TYPES.file] : ["mkdir", TYPES.dir];
  return `${tool} ${shellWord(path)}; ${relabelCommand(path, type)}`;
}

/** Asks the kernel as security_compute_av(3) does, which leaves no entry in the audit log. */
function askPolicy(label: string, kind: ObjectClass): boolean {
  const numberOf = (name: string) => Number(readText(`${SELINUX_FS}/class/${kind}/${name}`));
  const [allowed, , , , , flags = 0] = computeAccess(`${DOMAIN} ${label} ${numberOf("index")}`);
  if (allowed === undefined || flags & PERMISSIVE) return false;
  return NEEDED[kind].some((name) => (allowed & (1 << (numberOf(`perms/${name}`) - 1))) === 0);
}

/** Empty if the policy does not answer this process, or does not know a label. */
function computeAccess(query: string): readonly number[] {
  let file: number | undefined;
  try {
    file = openSync(`${SELINUX_FS}/access`, "r+");
    writeSync(file, query);
    const answer = Buffer.alloc(ANSWER_BYTES);
    const fields = answer.toString("latin1", 0, readSync(file, answer)).match(/\w+/g) ?? [];
    return fields.map((field) => Number.parseInt(field, 16));
  } catch {
    return [];
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
