/** Parses set constraints: `set ID... [options] [set ...] [setoptions ...]`. */
import { optionNames } from "../../agent/core/configuration/index.ts";
import {
  type Change,
  CONSTRAINT_OPTIONS,
  type ResourceSetInput,
} from "../../agent/core/model/index.ts";
import { badUsage, refused } from "../ctl-error.ts";
import { parseNamed, parseStrength } from "./parse-constraint.ts";
import { onlyKnown, parseFilledValues } from "./parse-values.ts";

export function parseColocationSets(words: readonly string[]): Change {
  const { sets, setOptions } = parseSets("colocation", words);
  const options = onlyKnown(setOptions, ["id", "score", ...optionNames("colocationSets")]);
  return {
    kind: "addColocationSets",
    id: options["id"] ?? null,
    score: options["score"] ?? "INFINITY",
    sets,
    ...parseNamed(CONSTRAINT_OPTIONS.colocationSets, options),
  };
}

export function parseOrderSets(words: readonly string[]): Change {
  const { sets, setOptions } = parseSets("order", words);
  const options = onlyKnown(setOptions, ["id", "kind", "symmetrical"]);
  return { kind: "addOrderSets", id: options["id"] ?? null, ...parseStrength(options), sets };
}

/** The words after the first `set`. */
function parseSets(kind: "colocation" | "order", words: readonly string[]) {
  const end = words.indexOf("setoptions");
  const setOptions = end < 0 ? [] : words.slice(end + 1);
  const parts: string[][] = [[]];
  for (const word of end < 0 ? words : words.slice(0, end)) {
    if (word === "set") parts.push([]);
    else parts.at(-1)?.push(word);
  }
  const sets = parts.map((part): ResourceSetInput => {
    const resources = part.filter((word) => !word.includes("="));
    if (resources.length === 0) {
      throw badUsage(
        `constraint ${kind} set ID... [NAME=VALUE...] ` +
          "[set ID... [NAME=VALUE...]]... [setoptions NAME=VALUE...]",
      );
    }
    return { resources, options: parseFilledValues(part.filter((word) => word.includes("="))) };
  });
  const stray = setOptions.find((word) => !word.includes("="));
  if (stray !== undefined) throw refused(`missing value of '${stray}' option`);
  return { sets, setOptions };
}
