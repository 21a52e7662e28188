/** Connects the self-test of this host with the configuration, and with the inspector. */
import { isDeepStrictEqual } from "node:util";
import { MECHANISMS, type Mechanism, type MechanismResult } from "../../base/index.ts";
import { avoidAnnouncingBy } from "../../linux/network/announce-address.ts";
import { runSelfTest } from "../../linux/self-test.ts";
import { type AgentState, listNeededMechanisms } from "../core/agent/index.ts";
import { SelfTester } from "../shell/inspector/index.ts";
import type { NodeSettings } from "./node-parts.ts";

/** `onChange` is called when `results` would return something new. */
export function openSelfTest(
  settings: NodeSettings,
  state: () => AgentState,
  onChange: () => void,
) {
  const ofSystemd: readonly Mechanism[] = settings.environment["LB_AGENT_UNIT"] ? ["units"] : [];
  let known: { readonly cib: unknown; readonly needed: readonly Mechanism[] } | null = null;
  let results: readonly MechanismResult[] = [];
  const tester = new SelfTester({
    needed: () => {
      const { cib, wallAheadMs } = state();
      if (known?.cib === cib) return known.needed;
      const needed = listNeededMechanisms(state(), Date.now() - wallAheadMs);
      known = { cib, needed: needed.length === 0 ? [] : [...needed, "realtime", ...ofSystemd] };
      return known.needed;
    },
    run: (mechanisms) => runSelfTest(settings.programFolder, mechanisms),
    onResults: (next) => {
      if (isDeepStrictEqual(next, results)) return;
      results = next;
      const failed = next.filter(({ outcome }) => outcome === "fails");
      avoidAnnouncingBy(failed.map(({ mechanism }) => MECHANISMS[mechanism].program));
      onChange();
    },
  });
  return { refresh: (isAsked: boolean) => tester.refresh(isAsked), results: () => results };
}
