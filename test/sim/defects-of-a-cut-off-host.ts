// Planted defects in the rules for a standby that is cut off or deaf
// (docs/develop/ownership.md#a-host-that-hears-nobody-is-probably-the-one-that-is-cut-off).

import type { Defect } from "./defect.ts";

export const DEFECTS_OF_A_CUT_OFF_HOST: readonly Defect[] = [
  {
    name: "silence counts for a host that hears nobody",
    file: "arbitration/probe-results.ts",
    right: "state.silentProbes + Number(isEvidence)",
    wrong: "state.silentProbes + 1",
    scenario: "cut-off-standby-waits",
  },
  {
    name: "a host that hears nobody waits without a bound",
    file: "arbitration/probe-results.ts",
    right: " || now - isolatedSince >= ISOLATED_WAIT_MS",
    wrong: "",
    scenario: "crash-with-the-gateway",
  },
  {
    name: "an unheard takeover wins when the nodes meet",
    file: "agent/ring/meet.ts",
    right: "isUnheard: state.unheard !== null",
    wrong: "isUnheard: false",
    scenario: "unheard-takeover-gives-way",
  },
  {
    name: "an unheard takeover wins by its notices",
    file: "guard/judge-notices.ts",
    right: 'isUnheard: typeof tookOver === "string"',
    wrong: "isUnheard: false",
    scenario: "unheard-takeover-cedes-to-notice",
  },
  {
    name: "a takeover stays unheard although neighbours answer",
    file: "agent/takeover/unheard-takeover.ts",
    right: 'isSteady && reach === "clients"',
    wrong: 'isSteady && reach === "unknown"',
    scenario: "unheard-takeover-is-heard-later",
  },
  {
    name: "any neighbour makes a takeover an ordinary one",
    file: "agent/takeover/unheard-takeover.ts",
    right: 'reach === null || reach === "clients"',
    wrong: 'reach !== "nobody"',
    scenario: "standby-loses-its-uplink",
  },
  {
    name: "an isolated host claims the takeover",
    file: "agent/queries/claim.ts",
    right: " || isIsolated(state, now)",
    wrong: "",
    scenario: "deaf-standby-boots",
  },
  {
    name: "an owner gives way to the tokens of an isolated host",
    file: "membership/judge-reception.ts",
    right: "if (isOnlyPeerIsolated(state, facts)) return false;",
    wrong: "",
    scenario: "deaf-standby-boots",
  },
  {
    name: "a claim from a cut that has healed evicts the owner",
    file: "membership/judge-peer.ts",
    right: " && !hasCutJustHealed(state, now)",
    wrong: "",
    scenario: "cut-heals-amid-a-claim",
  },
  {
    name: "an owner gives way to the notices of an isolated host",
    file: "guard/judge-notices.ts",
    right: 'notice.tookOver === "isolated" &&',
    wrong: "notice.tookOver === false &&",
    scenario: "deaf-standby-boots",
  },
  {
    name: "a guard without an agent gives way to an isolated host",
    file: "membership/view-peer.ts",
    right: "!isLive && isOnlyPeerIsolated(state, facts)",
    wrong: "false",
    scenario: "deaf-standby-spares-a-guard",
  },
  {
    name: "the next guard forgets that its host is isolated",
    file: "guard/guard-record.ts",
    right: "(unheard ?? tookOver)",
    wrong: "tookOver",
    scenario: "deaf-standby-spares-the-owner",
  },
  {
    name: "a host stays isolated although a neighbour answers",
    file: "agent/takeover/unheard-takeover.ts",
    right: 'if (reach === "nobody") return',
    wrong: 'if (unheard.rank === "isolated") return',
    scenario: "isolated-host-hears-again",
  },
  {
    name: "the first answer of a neighbour ends the isolation",
    file: "agent/takeover/unheard-takeover.ts",
    right: "{ ...unheard, heard } }",
    wrong: '{ ...unheard, rank: "unheard", heard } }',
    scenario: "deaf-standby-hears-the-gateway-first",
  },
  {
    name: "an unblock outlasts the meeting with the peer",
    file: "agent/takeover/peer-lost.ts",
    right: "wasUnblocked: false,",
    wrong: "",
    scenario: "init-host-doubts-itself",
  },
  {
    name: "giving way opens an outage",
    file: "journal/find-outages.ts",
    right: "  noteGivenWay(picture, event);",
    wrong: "",
    scenario: "giving-way-opens-no-outage",
  },
];
