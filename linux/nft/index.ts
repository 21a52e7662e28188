/** Everything that lb-cluster does with nft: see README.md of this folder. */

export {
  counterOf,
  findForwardingProblem,
  readCounters,
  renderArrivals,
} from "./drain-counters.ts";
export { DRAIN_TABLE, renderDrain } from "./drain-rules.ts";
export { familyOf, LOOPBACK } from "./families.ts";
export {
  keepConnections,
  keepForwarding,
  removeForwarded,
  renderForwarding,
  renderOpenings,
} from "./forwarding-rules.ts";
export { HOLD_RULE_LASTS_MS, HOLD_TABLE, renderHold } from "./hold-rules.ts";
export { noticeReaderCommand, parseHeard } from "./notice-rules.ts";
export { PORT_USE_TABLE, renderPortUse } from "./port-use-rules.ts";
export { probeTable, readProbeCount, renderProbeGate } from "./probe-port-rules.ts";
export { RELOAD_TABLE, renderReloadPause } from "./reload-rules.ts";
export {
  listNft,
  loadBestVariant,
  loadTable,
  type NftRunner,
  nftOf,
  type Ruleset,
  removeTable,
} from "./run-nft.ts";
export { renderSilence, silenceFamily } from "./silence-rules.ts";
export { renderTickle, SPARE_PORTS, TICKLE_TABLE } from "./tickle-rules.ts";
export {
  renderTrialCounters,
  renderTrialSender,
  type TrialPath,
  trialTable,
} from "./trial-rules.ts";
export {
  renderTunnelFilter,
  renderTunnelSenders,
  SENDERS_TABLE,
  TUNNEL_PORT,
} from "./tunnel-rules.ts";
export {
  type CountedPlaces,
  renderWatch,
  SOURCES_MAX,
  SYN_PROBE_PORTS,
  WATCH_TABLE,
} from "./watch-rules.ts";
