/** Exit statuses of resource agents by the OCF API 1.1; the last three are Pacemaker's. */
export const OCF_STATUS = {
  ok: 0,
  error: 1,
  invalidParameter: 2,
  unimplemented: 3,
  insufficientPrivileges: 4,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  promoted: 8,
  failedPromoted: 9,
  /** It works, but not fully: counts as 0. */
  degraded: 190,
  /** The same for a promoted resource: counts as 8. */
  degradedPromoted: 191,
  unknown: 193,
} as const;
