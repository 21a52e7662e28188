/** Parses `lbctl tag …` and `lbctl stonith level …` into changes. Pure; throws `CtlError`. */

import type { Change, FencingLevel } from "../../agent/core/model/index.ts";
import { badUsage, refused } from "../ctl-error.ts";
import type { Place } from "./parse-resource.ts";

const UPDATE = "tag update TAG [add ID... [--before ID | --after ID]] [remove ID...]";

export function parseTagCreate(words: readonly string[]): Change {
  const [id, ...members] = words;
  if (id === undefined || members.length === 0) throw badUsage("tag create TAG ID...");
  return { kind: "createTag", id, members };
}

export function parseTagUpdate(words: readonly string[], place: Place): Change {
  const [id, ...rest] = words;
  const add: string[] = [];
  const remove: string[] = [];
  let section: string[] | null = null;
  for (const word of rest) {
    if (word === "add") section = add;
    else if (word === "remove") section = remove;
    else if (section === null) throw badUsage(UPDATE);
    else section.push(word);
  }
  if (id === undefined || add.length + remove.length === 0) throw badUsage(UPDATE);
  if (add.length === 0 && (place.before ?? place.after) !== undefined) {
    throw refused("--before and --after need ids to add");
  }
  const { before = null, after = null } = place;
  return { kind: "updateTag", id, add, remove, before, after };
}

/** `stonith level add LEVEL TARGET DEVICE...`. */
export function parseLevelAdd(words: readonly string[]): Change {
  const [index, target, ...devices] = words;
  if (index === undefined || target === undefined || devices.length === 0) {
    throw badUsage("stonith level add LEVEL TARGET DEVICE...");
  }
  return {
    kind: "addFencingLevel",
    index,
    target: parseLevelTarget(target),
    devices: devices.flatMap((word) => word.split(",")),
  };
}

/** `stonith level remove LEVEL [target TARGET] [stonith DEVICE...]`. */
export function parseLevelRemove(words: readonly string[]): Change {
  const [index, ...rest] = words;
  if (index === undefined) {
    throw badUsage("stonith level remove LEVEL [target TARGET] [stonith DEVICE...]");
  }
  return { kind: "removeFencingLevels", index, ...parseLevelFilter(rest) };
}

/** `stonith level clear [target TARGET | stonith DEVICE...]`. */
export function parseLevelClear(words: readonly string[]): Change {
  return { kind: "removeFencingLevels", index: null, ...parseLevelFilter(words) };
}

function parseLevelFilter(
  words: readonly string[],
): Pick<Change & { readonly kind: "removeFencingLevels" }, "target" | "devices"> {
  const [keyword, second, ...rest] = words;
  const usage = "expected: [target TARGET] [stonith DEVICE...]";
  if (keyword === undefined) return { target: null, devices: [] };
  if (keyword === "target" && second !== undefined) {
    const inner = parseLevelFilter(rest);
    if (inner.target !== null) throw refused(usage);
    return { ...inner, target: parseLevelTarget(second) };
  }
  if (keyword !== "stonith" || second === undefined) throw refused(usage);
  return { target: null, devices: [second, ...rest].flatMap((word) => word.split(",")) };
}

/** `NODE`, `%NODE`, `node%NODE`, `regexp%PATTERN` or `attrib%NAME=VALUE`. */
function parseLevelTarget(text: string): FencingLevel["target"] {
  const [, kind, rest = ""] = /^(|node|regexp|attrib)%(.*)$/.exec(text) ?? [];
  if (kind === "regexp") return { kind: "pattern", pattern: rest };
  if (kind !== "attrib") return { kind: "node", node: kind === undefined ? text : rest };
  const at = rest.indexOf("=");
  if (at < 1) throw refused(`'${text}' is not a valid target, expected attrib%NAME=VALUE`);
  return { kind: "attribute", attribute: rest.slice(0, at), value: rest.slice(at + 1) };
}
