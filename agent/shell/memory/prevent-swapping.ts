/** Keeps the daemons' own data out of swap space. Locking covers only their code. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readText } from "../../../linux/host-checks/index.ts";

/**
 * With control groups version 2 the unit says `MemorySwapMax=0`. Version 1 has only the group's
 * swappiness, which systemd cannot set. Returns the problem if this process can still be swapped
 * out, or else null. `root` prefixes all paths, for tests.
 */
export function preventSwapping(unit: string, root = "/"): string | null {
  const read = (path: string): string => readText(join(root, path)).trim();
  const groups = read("/proc/self/cgroup");
  const oldGroup = /^\d+:memory:(.*)$/m.exec(groups)?.[1];
  const setting =
    oldGroup === undefined
      ? `/sys/fs/cgroup${/^0::(.*)$/m.exec(groups)?.[1] ?? ""}/memory.swap.max`
      : `/sys/fs/cgroup/memory${oldGroup}/memory.swappiness`;
  // Any other group is shared with programs that are not ours.
  if (unit !== "" && oldGroup?.endsWith(`/${unit}`)) {
    try {
      writeFileSync(join(root, setting), "0");
    } catch {
      // Read-only, as in some containers: the check below reports it.
    }
  }
  const hasSwap = /^SwapTotal:\s+[1-9]/m.test(read("/proc/meminfo"));
  if (!hasSwap) return null;
  // With this switch of Enterprise Linux 8, the kernel ignores the swappiness of each group.
  if (oldGroup !== undefined && read("/proc/sys/vm/force_cgroup_v2_swappiness") === "1") {
    if (read("/proc/sys/vm/swappiness") === "0") return null;
    return "it can be swapped out, because vm.force_cgroup_v2_swappiness is 1";
  }
  if (read(setting) === "0") return null;
  return unit === ""
    ? "it can be swapped out, because it does not run in its systemd unit"
    : `it can be swapped out, because ${setting} is not 0`;
}
