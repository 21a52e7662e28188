import { monotonicMs } from "../../lab/index.ts";
import { mustShow } from "../cluster.ts";
import { lbctl, observe } from "./context.ts";
import type { FaultScenario } from "./scenario.ts";

const TABLE = "inet drill";
const HANDOVER =
  "That is on purpose where the server runs on both hosts: the service is handed over,\n" +
  "and the old host ends the connections that it has.";

/** A firewall rule closes port 80 of the active host, which is otherwise well. */
export const portClosed = closing("firewall closes port 80", "active", "");

/** The same rule spares the other host, so only the kernel's counts of real clients show it. */
export const clientsDropped = closing(
  "firewall drops only clients",
  "active",
  "ip saddr != { 192.168.33.18, 192.168.33.19 }",
);

/** The standby has the rule: clients must not notice, and nothing must move. */
export const standbyClosed = closing("firewall closes the standby", "passive", "");

function closing(title: string, part: "active" | "passive", match: string): FaultScenario {
  const rule = `iif != lo ${match} tcp dport 80 drop`;
  const chain = `chain input { type filter hook input priority 0; ${rule}; }`;
  return {
    kind: "fault",
    title,
    ...(part === "active" ? { service: "moves", whyTwoOwners: HANDOVER } : { service: "stays" }),
    async act(context, parts) {
      const faultAt = monotonicMs();
      await mustShow(parts[part], `nft 'table ${TABLE} { ${chain}; }'`, context);
      await observe(context, { ms: 3_000 });
      await lbctl(context, parts.passive, ["status", "wait"]);
      // The end of the handover may cut connections: the run ends when clients are served again.
      await observe(context, { ms: 0 });
      return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: [] };
    },
    async restore(context, parts) {
      await mustShow(parts[part], `nft delete table ${TABLE}`, context);
      // The watch would avoid the host for a time that doubles with each run.
      for (const mode of ["off", "move"]) {
        await lbctl(context, parts.passive, ["property", "set", `service-watch=${mode}`]);
      }
    },
  };
}
