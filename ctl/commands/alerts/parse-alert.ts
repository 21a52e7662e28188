/** Parses the words of `lbctl alert …` into changes. Pure; throws `CtlError`. */
import type { Change, NameValues } from "../../../agent/core/model/index.ts";
import { badUsage, refused } from "../../ctl-error.ts";
import { parseValues } from "../../parse/parse-values.ts";

const SETTINGS = "[description=TEXT] [options NAME=[VALUE]...] [meta NAME=[VALUE]...]";
/** The words after each command. */
export const ALERT_USAGE = {
  create: `create path=PATH [id=ID] ${SETTINGS}`,
  update: `update ID [path=PATH] ${SETTINGS}`,
  add: `add ALERT value=VALUE [id=ID] ${SETTINGS}`,
  updateRecipient: `update ID [value=VALUE] ${SETTINGS}`,
} as const;

/** `alert create path=PATH …`. */
export function parseAlertCreate(words: readonly string[]): Change {
  const { main, ...settings } = readSections(words, ["path", "id", "description"]);
  const { path = "", id = null } = main;
  if (path === "") throw badUsage(`alert ${ALERT_USAGE.create}`);
  return { kind: "createAlert", id, path, ...settings };
}

/** `alert update ID …`. */
export function parseAlertUpdate([id = "", ...words]: readonly string[]): Change {
  if (isAssignment(id)) throw badUsage(`alert ${ALERT_USAGE.update}`);
  const { main, ...settings } = readSections(words, ["path", "description"]);
  return { kind: "updateAlert", id, path: main["path"] ?? null, ...settings };
}

/** `alert recipient add ALERT value=VALUE …`. */
export function parseRecipientAdd(words: readonly string[], isForced: boolean): Change {
  const [alert = "", ...rest] = words;
  const { main, ...settings } = readSections(rest, ["value", "id", "description"]);
  const { value = "", id = null } = main;
  if (isAssignment(alert) || value === "") throw badUsage(`alert recipient ${ALERT_USAGE.add}`);
  return { kind: "addRecipient", alert, id, value, ...settings, isForced };
}

/** `alert recipient update ID …`. */
export function parseRecipientUpdate(words: readonly string[], isForced: boolean): Change {
  const [id = "", ...rest] = words;
  if (isAssignment(id)) throw badUsage(`alert recipient ${ALERT_USAGE.updateRecipient}`);
  const { main, ...settings } = readSections(rest, ["value", "description"]);
  return { kind: "updateRecipient", id, value: main["value"] ?? null, ...settings, isForced };
}

function isAssignment(word: string): boolean {
  return word === "" || word.includes("=");
}

interface Sections {
  readonly main: NameValues;
  readonly description: string | null;
  readonly options: NameValues;
  readonly meta: NameValues;
}

/** Words before `options` and `meta` describe the alert or recipient, and need a known name. */
function readSections(words: readonly string[], known: readonly string[]): Sections {
  const sections: Record<"main" | "options" | "meta", string[]> = {
    main: [],
    options: [],
    meta: [],
  };
  let section = sections.main;
  for (const word of words) {
    if (word === "options" || word === "meta") section = sections[word];
    else section.push(word);
  }
  const main = parseValues(sections.main);
  const unknown = Object.keys(main).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const hint = `allowed options are: ${known.join(", ")}; the agent's options go after 'options'`;
    throw refused(`invalid option '${unknown}', ${hint}`);
  }
  return {
    main,
    description: main["description"] ?? null,
    options: parseValues(sections.options),
    meta: parseValues(sections.meta),
  };
}
