/** `lbctl resource defaults` and `lbctl resource op defaults`. */

import type { DefaultsOwner } from "../../../agent/core/model/index.ts";
import { parseDefaults } from "../../parse/parse-defaults.ts";
import { defaultsOf, renderDefaults } from "../../render/configuration/render-config.ts";
import { inLines } from "../../shown-facts.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORCE, FORMAT, WAIT } from "../command-kit.ts";

export function defaultsCommand(owner: DefaultsOwner, summary: string): CommandSpec {
  return {
    name:
      "defaults [update] [NAME=[VALUE]...] | " +
      "set create [id=ID] [score=SCORE] [meta NAME=VALUE...] " +
      "[rule EXPRESSION] | set update ID meta NAME=[VALUE]... | set delete ID...",
    summary,
    options: [
      ["--full", "also show ids"],
      ["--all", "accepted for pcs compatibility; expired sets are always shown"],
      ["--no-expire-check", "accepted for pcs compatibility"],
      FORCE,
      FORMAT,
      WAIT,
    ],
    run: (call, words) => showOrSet(call, owner, words),
  };
}

function showOrSet(call: Call, owner: DefaultsOwner, words: readonly string[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const wanted = parseDefaults(owner, words);
    if (wanted !== null) return call.apply(agent, [wanted]);
    const cib = await agent.getCib();
    const { values, sets } = defaultsOf(cib, owner);
    const withIds = call.has("full");
    call.show(sets === undefined ? values : { values, sets }, () =>
      renderDefaults(inLines(cib), owner, withIds).join("\n"),
    );
  });
}
