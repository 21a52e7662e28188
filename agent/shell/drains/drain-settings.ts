/**
 * Makes the kernel's settings match the drain record. A setting is given back only if it still has
 * the value that was written here, and the host's own files do not ask for it.
 */
import { writeFileSync } from "node:fs";
import { messageOf } from "../../../base/index.ts";
import { type DrainStore, listDraining, listForwarding } from "../../../linux/drain-state/index.ts";
import { NONLOCAL_BIND_SYSCTLS, sysctlPath } from "../../../linux/host-checks/local-addresses.ts";
import { readText } from "../../../linux/host-checks/read-files.ts";
import { readConfiguredSysctl } from "./configured-sysctl.ts";
import {
  listStillBorrowed,
  RESERVED_PORTS,
  readReservedPorts,
  reservePorts,
} from "./reserved-ports.ts";

/** To the kernel it means the same as 1, and it can be told from an operator's `sysctl -w`. */
const ON_FOR_DRAIN = "2";

/** Null, or why a setting could not be changed. */
export function applyDrainSettings(store: DrainStore): string | null {
  try {
    // A server with `proxy_bind` still opens connections from the address for its old clients.
    const isDraining = listDraining(store.record).length > 0;
    for (const name of NONLOCAL_BIND_SYSCTLS) (isDraining ? borrow : giveBack)(store, name);
    applyPorts(store);
    return null;
  } catch (error) {
    return messageOf(error);
  } finally {
    store.save();
  }
}

function borrow(store: DrainStore, name: string): void {
  if (readText(sysctlPath(name)).trim() !== "0") return;
  const write = (value: string): void => {
    store.update({ borrowed: { ...store.record.borrowed, [name]: value } });
    store.save();
    writeFileSync(sysctlPath(name), value);
  };
  try {
    write(ON_FOR_DRAIN);
  } catch {
    // The switch is documented as a boolean, so a kernel may insist on that.
    write("1");
  }
}

function giveBack(store: DrainStore, name: string): void {
  const { [name]: written, ...borrowed } = store.record.borrowed;
  if (written === undefined) return;
  if (readText(sysctlPath(name)).trim() === written) {
    const isAskedFor = Number.parseInt(readConfiguredSysctl(name) ?? "0", 10) > 0;
    writeFileSync(sysctlPath(name), isAskedFor ? "1" : "0");
  }
  store.update({ borrowed });
}

function applyPorts(store: DrainStore): void {
  const { peerPorts, reserved, reservedText: written } = store.record;
  const wanted = listForwarding(store.record).length > 0 ? peerPorts : [];
  if (wanted.length + reserved.length === 0) return;
  const current = readReservedPorts();
  if (current === written && wanted.join() === reserved.join()) return;
  const configured = readConfiguredSysctl(RESERVED_PORTS) ?? "";
  const added = reservePorts(wanted, listStillBorrowed(reserved, { written, current, configured }));
  store.update({ reserved: added, reservedText: readReservedPorts() });
}
