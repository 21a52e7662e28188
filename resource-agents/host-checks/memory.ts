/** The memory of a host; sizes in bytes. */
export interface MemoryFacts {
  readonly totalBytes: number;
  /** Memory that programs could still get: this includes caches that can be dropped. */
  readonly availableBytes: number;
  readonly freeSwapBytes: number;
}

/**
 * Reads /proc/meminfo. Of systeminformation only the part for memory is loaded, when it is first
 * needed: the whole takes three times as long and as much memory, and most of its other functions
 * start programs.
 */
export async function readMemory(): Promise<MemoryFacts> {
  const { mem } = await import("systeminformation/lib/memory.js");
  const { total, available, swapfree } = await mem();
  return { totalBytes: total, availableBytes: available, freeSwapBytes: swapfree };
}
