/** `lbctl resource disable`; with `--safe` only if nothing else stops, starts or moves. */
import { withoutNumber } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed } from "../../ctl-error.ts";
import { primitivesNamed } from "../../named-resources.ts";
import { parseDisable } from "../../parse/parse-resource.ts";
import type { Session } from "../../session.ts";
import { readLiveInput } from "../asking/read-facts.ts";
import { applyAndReport, isGiven, isPlanned, type Options } from "../command-kit.ts";
import { expectPlaces } from "./expect-places.ts";

/** Effects on other resources that `--no-strict` still refuses; they may move or restart. */
const HARMFUL: readonly string[] = ["stop", "demote"];

/** Disables the resources; with `--wait` it fails if one of them keeps running. */
export function disable(
  session: Session,
  words: readonly string[],
  options: Options,
): Promise<void> {
  const changes = parseDisable(words);
  return session.withAgent(async (agent) => {
    if (isGiven(options, "safe") && !isPlanned(options))
      await refuseSideEffects(agent, words, options);
    await applyAndReport(session, agent, { changes, options });
    await expectPlaces(agent, words, { options, isRunning: false });
  });
}

/** Throws with the effects that disabling these resources would have on others. */
async function refuseSideEffects(
  agent: AgentClient,
  words: readonly string[],
  options: Options,
): Promise<void> {
  const present = await readLiveInput(agent);
  const { input } = await agent.apply(parseDisable(words), { isDryRun: true });
  const { planEffects } = await import("../../what-if/index.ts");
  const meant = primitivesNamed(present.cib, words);
  const others = planEffects(present, input ?? present).effects.filter(
    ({ resource, what }) =>
      (resource === null || !meant.has(withoutNumber(resource))) &&
      (options["strict"] !== false || HARMFUL.includes(what)),
  );
  if (others.length === 0) return;
  const { renderEffect } = await import("../../render/transition/render-transition-plan.ts");
  const lines = others.map((effect) => `it also ${renderEffect(effect)}`);
  throw failed("not disabled, because that would affect other resources", ...lines);
}
