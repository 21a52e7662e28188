/** Warns of combinations of options that are accepted, but cannot rule out split brain. */

/** The options that decide whether a resource can become active on both hosts. */
export interface ProtectionOptions {
  readonly usesWatchdog: boolean;
  readonly hasFenceDevice: boolean;
  readonly hasEtcd: boolean;
  /** Ids of the addresses that ARP or NDP cannot check. */
  readonly offSegment: readonly string[];
}

/** Returns one warning for each weakness that a change of the configuration introduces. */
export function warnOfWeakProtection({
  before,
  after,
}: Readonly<Record<"before" | "after", ProtectionOptions>>): readonly string[] {
  if (isProtected(after)) return [];
  const known = isProtected(before) ? null : before;
  const ids = after.offSegment.filter((id) => !known?.offSegment.includes(id));
  const ofWatchdogs =
    "Warning: a watchdog does not reset a host that is only cut off, so resources can still run " +
    "on both hosts. Add an etcd witness to prevent that";
  const ofAddresses =
    `Warning: the standby cannot use ARP to check whether ${ids.join(" or ")} is in use, so a ` +
    "network fault can cause split brain. Add an etcd witness or fencing to prevent that";
  return [
    ...(after.usesWatchdog && !known?.usesWatchdog ? [ofWatchdogs] : []),
    ...(ids.length > 0 ? [ofAddresses] : []),
  ];
}

function isProtected({ hasEtcd, hasFenceDevice }: ProtectionOptions): boolean {
  return hasEtcd || hasFenceDevice;
}
