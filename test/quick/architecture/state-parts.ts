// Ownership of the agent's state: each part has one writer, and queries write nothing.

import { posix } from "node:path";

import { depths, type Finding, findInCode, findingAt, isTest, type SourceFile } from "./source.ts";

const AGENT = "agent/core/agent";
/** `export interface RingPart {`, or the state itself, whose own members belong to `effects.ts`. */
const PART = /\bexport\s+interface\s+(?:\w+Part|AgentState)\b[^{]*\{/g;
const READ_ONLY = /^agent\/core\/agent\/(?:queries|status)\//;
const EXPORTS_STATE = /^export function(?:(?!\{\n)[^;])*\): Agent(?:State|Step)\b/gm;
const MEMBER = /\breadonly\s+(\w+)\??:/g;

/**
 * Copies of the state, `{ ...state, cib }`, that change a member of another part. What is written
 * in two steps, first into an object and then from it, is not found. A query may make such a copy
 * to ask "what if", but cannot hand it out.
 */
export function checkStateParts(files: readonly SourceFile[]): readonly Finding[] {
  const own = files.filter((file) => file.path.startsWith(`${AGENT}/`) && !isTest(file));
  const owners = new Map(own.flatMap(membersOf));
  return own.flatMap((file) => {
    if (READ_ONLY.test(file.path)) {
      return findInCode(file, EXPORTS_STATE, {
        rule: "parts",
        message: "a query returns no state",
      });
    }
    return copiesIn(file).flatMap(({ name, offset }) => {
      const owner = owners.get(name);
      if (owner === undefined || owner === partOf(file)) return [];
      const message = `${name} belongs to ${owner}: call a function of that part`;
      return [findingAt(file, offset, { rule: "parts", message })];
    });
  });
}

/** `ring` for `state/ring-part.ts`, `updates/ring-updates.ts` and all files in `ring/`. */
function partOf({ path }: SourceFile): string {
  if (/\/(?:state\/agent-state|updates\/effects)\.ts$/.test(path)) return "effects";
  const named = /\/(?:state\/(\w+)-part|updates\/(\w+)-updates)\.ts$/.exec(path);
  return named?.[1] ?? named?.[2] ?? posix.basename(posix.dirname(path));
}

/** The members of the parts in this file, with the name of their part. */
function membersOf(file: SourceFile): readonly (readonly [string, string])[] {
  const depth = depths(file.code);
  return [...file.code.matchAll(PART)].flatMap((match) => {
    const begin = match.index + match[0].length;
    const inside = (depth[begin - 1] ?? 0) + 1;
    const end = file.code.indexOf("\n}", begin);
    return [...file.code.slice(begin, end).matchAll(MEMBER)]
      .filter(({ index }) => depth[begin + index] === inside)
      .map(([, name = ""]) => [name, partOf(file)] as const);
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
