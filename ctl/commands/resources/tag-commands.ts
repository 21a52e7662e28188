/** `lbctl tag …`: names for several resources. */

import { refuseAll } from "../../ctl-error.ts";
import { parseTagCreate, parseTagUpdate } from "../../parse/parse-tag.ts";
import { someWords } from "../../parse/parse-values.ts";
import { renderTags } from "../../render/configuration/render-config.ts";
import { unknownTag } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, IGNORED_FORCE, optionPlace, WAIT } from "../command-kit.ts";

export const TAG_COMMAND: CommandSpec = {
  name: "tag",
  summary: "give several resources one name",
  options: [FORMAT],
  run: showTags,
  commands: [
    {
      name: "config [TAG...]",
      summary: "show tags",
      options: [FORMAT],
      aliases: ["list"],
      run: showTags,
    },
    {
      name: "create TAG ID...",
      summary: "create a tag",
      options: [IGNORED_FORCE, WAIT],
      run: (call, words) => call.change([parseTagCreate(words)]),
    },
    {
      name: "update TAG [add ID...] [remove ID...]",
      summary: "add, move or remove resources of a tag",
      options: [
        ["--before <id>", "add before this one"],
        ["--after <id>", "add after this one"],
        WAIT,
      ],
      run: (call, words) => call.change([parseTagUpdate(words, optionPlace(call))]),
    },
    {
      name: "delete TAG...",
      summary: "remove tags; their resources stay",
      aliases: ["remove"],
      options: [WAIT],
      run: (call, words) => {
        const ids = someWords(words, "tag delete TAG...");
        return call.change([{ kind: "deleteTags", ids }]);
      },
    },
  ],
};

async function showTags(call: Call, ids: readonly string[]): Promise<void> {
  const { tags = [] } = await call.getCib();
  const missing = ids.filter((id) => !tags.some((tag) => tag.id === id));
  const known = tags.map(({ id }) => id);
  refuseAll(missing.map((id) => unknownTag(id, known)));
  const chosen = ids.length === 0 ? tags : tags.filter(({ id }) => ids.includes(id));
  call.show(chosen, (facts) => renderTags(facts).join("\n"));
}
