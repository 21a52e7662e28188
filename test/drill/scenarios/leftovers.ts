import { mustShow } from "../cluster.ts";
import type { DrillPair } from "../drill-pair.ts";
import type { Printer } from "../printer.ts";
import { readStatus } from "../status.ts";
import { REPAIR_CONFIG } from "./process-faults.ts";
import { TABLE } from "./service-faults.ts";

/** Machines outlive a drill. This removes the faults that an interrupted one has left on them. */
export async function undoLeftovers(pair: DrillPair, printer: Printer): Promise<void> {
  const script = `nft delete table ${TABLE}; ${REPAIR_CONFIG}`;
  await pair.healNetwork();
  await Promise.all(pair.hosts.map((host) => host.run("sh", ["-c", script])));
  const [first] = pair.hosts;
  for (const { name, state } of (await readStatus(first)).status?.nodes ?? []) {
    if (/standby/i.test(state)) await mustShow(first, `lbctl node unstandby ${name}`, { printer });
  }
}
