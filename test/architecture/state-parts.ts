// Ownership of the agent's state: only the folder that declares a part may write it.

import { posix } from "node:path";

import { depths, type Finding, findingAt, isTest, type SourceFile } from "./source.ts";

const AGENT = "agent/core/agent";
/** `export interface RingPart {`, or the state itself, whose own members belong to no folder. */
const PART = /\bexport\s+interface\s+(?:\w+Part|AgentState)\b[^{]*\{/g;
const MEMBER = /\breadonly\s+(\w+)\??:/g;

/**
 * Copies of the state, `{ ...state, cib }`, that change a member of a part of another folder. What
 * is written in two steps, first into an object and then from it, is not found.
 */
export function checkStateParts(files: readonly SourceFile[]): readonly Finding[] {
  const own = files.filter((file) => file.path.startsWith(`${AGENT}/`) && !isTest(file));
  const owners = new Map(own.flatMap(membersOf));
  return own.flatMap((file) =>
    copiesIn(file).flatMap(({ name, offset }) => {
      const owner = owners.get(name);
      if (owner === undefined || owner === posix.dirname(file.path)) return [];
      const message = `${name} belongs to ${owner}: call a function of that folder`;
      return [findingAt(file, offset, { rule: "parts", message })];
    }),
  );
}

/** The members of the parts in this file, with the folder that they belong to. */
function membersOf(file: SourceFile): readonly (readonly [string, string])[] {
  const depth = depths(file.code);
  return [...file.code.matchAll(PART)].flatMap((match) => {
    const begin = match.index + match[0].length;
    const inside = (depth[begin - 1] ?? 0) + 1;
    const end = file.code.indexOf("\n}", begin);
    return [...file.code.slice(begin, end).matchAll(MEMBER)]
      .filter(({ index }) => depth[begin + index] === inside)
      .map(([, name = ""]) => [name, posix.dirname(file.path)] as const);
  });
}

interface Change {
  readonly name: string;
  readonly offset: number;
}

/** The members that are set where an object is copied with `...`, unless it is known as another. */
function copiesIn({ code }: SourceFile): readonly Change[] {
  const open: { isCopy: boolean; changes: Change[] }[] = [];
  const found: Change[] = [];
  for (const match of code.matchAll(TOKEN)) {
    const [text, copied] = match;
    const literal = open.at(-1);
    if ("{([".includes(text)) open.push({ isCopy: false, changes: [] });
    else if ("})]".includes(text)) {
      open.pop();
      if (literal?.isCopy === true) found.push(...literal.changes);
    } else if (literal !== undefined && copied !== undefined) {
      literal.isCopy ||= !isOfOtherType(code, copied);
    } else literal?.changes.push({ name: text, offset: match.index });
  }
  return found;
}

/** Brackets, what is copied with `...`, and the names of members. */
const TOKEN = /[{([]|[})\]]|(?<=[{,]\s*)(?:\.\.\.(\w*)|\w+(?=\s*[:,}]))/g;

/** True for a parameter with a type that is not the state: `input: SchedulerInput`. */
function isOfOtherType(code: string, name: string): boolean {
  const type = new RegExp(`\\b${name}: (\\w+)`).exec(code)?.[1];
  return type !== undefined && type !== "AgentState";
}
