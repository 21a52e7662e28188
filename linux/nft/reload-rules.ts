/** Rules that make new connections wait while a reloaded server has forgotten its orders. */
import type { Ruleset } from "./run-nft.ts";

/** The table of `renderReloadPause`. */
export const RELOAD_TABLE = "inet lb_cluster_reload";
/** The rule loses its effect after this long, even if the agent has ended. */
const LASTS_MS = 2500;

/** Drops the SYNs of other hosts to these ports. A client sends its SYN again after a second. */
export function renderReloadPause(ports: readonly number[]): Ruleset {
  const elements = [...new Set(ports)].map((port) => `${port} timeout ${LASTS_MS}ms`);
  return {
    table: RELOAD_TABLE,
    lines: [
      `set paused { type inet_service; flags timeout; elements = { ${elements.join(", ")} }; }`,
      "chain arriving { type filter hook input priority -10;",
      'tcp flags & (syn|ack) == syn iifname != "lo" tcp dport @paused drop',
      "}",
    ],
  };
}
