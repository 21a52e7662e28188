// Quick tests get no more than they may need, so that one in the wrong tier fails on every machine.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";

/** All the commands that a quick test may call, besides Node.js. */
const BASIC_TOOLS = `sh bash basename cat chmod cp cut date dirname echo env false grep gzip head ln
  ls mkdir mkfifo mv nice readlink rm sed sleep sort tail tar timeout touch tr true wc
  xargs`.split(/\s+/);
// Not nobody, who may have a cache of tsx in /tmp already, which root could not write then.
const AS_USER = ["--user", "--map-user=1", "--map-group=1"];
const HAS_ACCESS =
  'fs.accessSync(".", fs.constants.W_OK); fs.readdirSync(process.env.LB_SHARED || ".")';

/**
 * The words before a command that leave it only the basic tools, and replace root by a user
 * without privileges where the kernel allows it.
 */
export function unprivileged(work) {
  const tools = join(work, "tools");
  mkdirSync(tools);
  symlinkSync(process.execPath, join(tools, "node"));
  for (const tool of BASIC_TOOLS) {
    const candidates = process.env.PATH.split(":").map((folder) => resolve(folder, tool));
    const path = candidates.find((each) => existsSync(each));
    if (path !== undefined) symlinkSync(path, join(tools, tool));
  }
  const canDropRoot =
    process.getuid() === 0 &&
    spawnSync("unshare", [...AS_USER, process.execPath, "-e", HAS_ACCESS]).status === 0;
  return [...(canDropRoot ? ["unshare", ...AS_USER] : []), "env", `PATH=${tools}`];
}
