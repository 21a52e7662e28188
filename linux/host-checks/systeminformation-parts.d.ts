/** Parts of systeminformation that can be loaded by themselves; it has types of the whole only. */
declare module "systeminformation/lib/memory.js" {
  import type { Systeminformation } from "systeminformation";

  /** Reads /proc/meminfo; sizes are in bytes. Never rejects. */
  export function mem(): Promise<Systeminformation.MemData>;
}
