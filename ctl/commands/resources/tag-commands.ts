/** `lbctl tag …`: names for several resources. */
import type { Command } from "commander";
import { refuseAll } from "../../ctl-error.ts";
import { parseTagCreate, parseTagUpdate } from "../../parse/parse-tag.ts";
import { someWords } from "../../parse/parse-values.ts";
import { renderTags } from "../../render/configuration/render-config.ts";
import type { Session } from "../../session.ts";
import { unknownTag } from "../../unknown-name.ts";
import {
  addCommand,
  addFamily,
  change,
  FORMAT,
  IGNORED_FORCE,
  type Options,
  optionPlace,
  show,
  WAIT,
} from "../command-kit.ts";

export function addTagCommands(program: Command, session: Session): void {
  const run = (words: readonly string[], options: Options) => showTags(session, words, options);
  const tag = addFamily(program, {
    name: "tag",
    summary: "give several resources one name",
    options: [FORMAT],
    run,
  });
  addCommand(tag, {
    name: "config [TAG...]",
    summary: "show tags",
    options: [FORMAT],
    aliases: ["list"],
    run,
  });
  addCommand(tag, {
    name: "create TAG ID...",
    summary: "create a tag",
    options: [IGNORED_FORCE, WAIT],
    run: (words, options) => change(session, [parseTagCreate(words)], options),
  });
  addCommand(tag, {
    name: "update TAG [add ID...] [remove ID...]",
    summary: "add, move or remove resources of a tag",
    options: [
      ["--before <id>", "add before this one"],
      ["--after <id>", "add after this one"],
      WAIT,
    ],
    run: (words, options) =>
      change(session, [parseTagUpdate(words, optionPlace(options))], options),
  });
  addCommand(tag, {
    name: "delete TAG...",
    summary: "remove tags; their resources stay",
    aliases: ["remove"],
    options: [WAIT],
    run: (words, options) => {
      const ids = someWords(words, "tag delete TAG...");
      return change(session, [{ kind: "deleteTags", ids }], options);
    },
  });
}

function showTags(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const { tags = [] } = await agent.getCib();
    const missing = ids.filter((id) => !tags.some((tag) => tag.id === id));
    const known = tags.map(({ id }) => id);
    refuseAll(missing.map((id) => unknownTag(id, known)));
    const chosen = ids.length === 0 ? tags : tags.filter(({ id }) => ids.includes(id));
    show(session, options, { facts: chosen, render: (facts) => renderTags(facts).join("\n") });
  });
}
