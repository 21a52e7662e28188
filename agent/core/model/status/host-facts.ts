/**
 * Load, memory, disks and interfaces of a host. Sizes are in bytes; a node sends them to its peer
 * once a minute.
 */
export interface HostFacts {
  /** `availableBytes`: memory that programs could still get, including reclaimable caches. */
  readonly memory: { readonly totalBytes: number; readonly availableBytes: number };
  /** The load average of the last minute, times 100. */
  readonly loadHundredths: number;
  readonly processorCount: number;
  /** One entry for each relevant, writable file system. */
  readonly disks: readonly DiskFacts[];
  /** The interfaces that carry heartbeats and the addresses of resources, by name. */
  readonly nics: readonly NicFacts[];
}

/** Purpose that a file system serves. */
export type DiskUse = "root" | "state" | "log";

/** A file system of a host. */
export interface DiskFacts {
  /** A folder on it, by which people know it. */
  readonly folder: string;
  readonly uses: readonly DiskUse[];
  readonly totalBytes: number;
  /** Bytes that programs may still write. */
  readonly freeBytes: number;
  /** Most files that it can have, and the number still free; both 0: it does not count them. */
  readonly fileCountMax: number;
  readonly freeFileCount: number;
}

/** A network interface of a host. */
export interface NicFacts {
  readonly name: string;
  readonly isUp: boolean;
  /** In megabits a second; 0: unknown, as for most virtual interfaces. */
  readonly speedMbps: number;
}
