/** `lbctl resource defaults` and `lbctl resource op defaults`. */
import type { Command } from "commander";
import type { DefaultsOwner } from "../../../agent/core/model/index.ts";
import { parseDefaults } from "../../parse/parse-defaults.ts";
import { renderDefaults } from "../../render/configuration/render-config.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { addCommand, applyAndReport, FORCE, FORMAT, isGiven, show, WAIT } from "../command-kit.ts";

export function addDefaultsCommand(
  parent: Command,
  session: Session,
  owner: DefaultsOwner,
  summary: string,
): void {
  addCommand(parent, {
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
    run: (words, options) =>
      session.withAgent(async (agent) => {
        const wanted = parseDefaults(owner, words);
        if (wanted !== null) {
          await applyAndReport(session, agent, { changes: [wanted], options });
          return;
        }
        const cib = await agent.getCib();
        const isResource = owner === "resource";
        const title = isResource ? "rsc_defaults-meta_attributes" : "op_defaults-meta_attributes";
        const values = isResource ? cib.resourceDefaults : cib.operationDefaults;
        const sets = isResource ? cib.resourceDefaultSets : cib.operationDefaultSets;
        const withIds = isGiven(options, "full");
        show(session, options, {
          facts: sets === undefined ? values : { values, sets },
          render: () =>
            renderDefaults(title, inLines(values), { sets: inLines(sets), withIds }).join("\n"),
        });
      }),
  });
}
