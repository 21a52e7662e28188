/**
 * Lines after which a child is replaced: some releases of `ip` (6.1) leak 4 KiB for each change,
 * which would be gigabytes in a few days.
 */
export const LINES_OF_CHILD_MAX = 4096;
