/** `lbctl alert …`: the recipients that the cluster notifies of events. */
import { accessSync, constants } from "node:fs";
import type { Command } from "commander";
import { ALERT_AGENTS, type Change, type NameValues } from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { badUsage, failed, refused, systemCode } from "../../ctl-error.ts";
import { optionalWord, parseValues, someWords } from "../../parse/parse-values.ts";
import { renderAlerts } from "../../render/configuration/render-alerts.ts";
import type { Session } from "../../session.ts";
import {
  addCommand,
  addFamily,
  type CommandSpec,
  change,
  FORMAT,
  isGiven,
  SHOW_SECRETS,
  show,
} from "../command-kit.ts";

const TWICE = ["--force", "allow the same value as another recipient of the alert"] as const;

const SETTINGS = "[description=TEXT] [options NAME=[VALUE]...] [meta NAME=[VALUE]...]";
/** The words after each command. */
const ALERT_USAGE = {
  create: `create path=PATH [id=ID] ${SETTINGS}`,
  update: `update ID [path=PATH] ${SETTINGS}`,
  add: `add ALERT value=VALUE [id=ID] ${SETTINGS}`,
  updateRecipient: `update ID [value=VALUE] ${SETTINGS}`,
} as const;

export function addAlertCommands(program: Command, session: Session): void {
  const options = [FORMAT, SHOW_SECRETS];
  const run: CommandSpec["run"] = (_words, given) =>
    session.withAgent(async (agent) => {
      const { alerts = [] } = await agent.getCib();
      const render = (facts: typeof alerts): string => renderAlerts(facts).join("\n");
      show(session, given, { facts: alerts, render });
    });
  const alert = addFamily(program, {
    name: "alert",
    summary: "send mail, call a webhook or run a script when something happens",
    options,
    run,
  });
  addCommand(alert, {
    name: "config",
    summary: "show the alerts",
    aliases: ["show"],
    options,
    run,
  });
  addChange(alert, session, {
    name: ALERT_USAGE.create,
    summary: "call an agent for events: mail, webhook, or a Pacemaker alert agent",
    parse: parseAlertCreate,
  });
  addChange(alert, session, {
    name: ALERT_USAGE.update,
    summary: "change an alert; an empty value removes an option",
    parse: parseAlertUpdate,
  });
  addChange(alert, session, {
    name: "delete ID...",
    summary: "remove alerts with their recipients",
    aliases: ["remove"],
    parse: (ids) => ({ kind: "deleteAlerts", ids: someWords(ids, "alert delete ID...") }),
  });
  addCommand(alert, {
    name: "test [ID]",
    summary: "send an alert from this host to each recipient, and show what the agent says",
    run: (words) => {
      const id = optionalWord(words, "alert test [ID]");
      return session.withAgent(async (agent) => {
        const tests = await agent.testAlerts(id ?? "");
        if (tests.length === 0)
          throw refused("there is no recipient to notify; 'lbctl alert' shows why");
        for (const { to, isOk, said } of tests) {
          const line = `${to}: ${isOk ? "done" : "failed"}${said === "" ? "" : `, ${said}`}`;
          session.terminal.out(visibleLine(line));
        }
        const failures = tests.filter(({ isOk }) => !isOk).length;
        if (failures > 0) throw failed(`${failures} of ${tests.length} recipients not reached`);
      });
    },
  });
  addRecipientCommands(alert, session);
}

function addRecipientCommands(alert: Command, session: Session): void {
  const recipient = addFamily(alert, {
    name: "recipient",
    summary: "manage the recipients of an alert",
  });
  addChange(recipient, session, {
    name: ALERT_USAGE.add,
    summary: "add a recipient to an alert",
    options: [TWICE],
    parse: parseRecipientAdd,
  });
  addChange(recipient, session, {
    name: ALERT_USAGE.updateRecipient,
    summary: "change a recipient; an empty value removes an option",
    options: [TWICE],
    parse: parseRecipientUpdate,
  });
  addChange(recipient, session, {
    name: "delete ID...",
    summary: "remove recipients",
    aliases: ["remove"],
    parse: (ids) => ({
      kind: "deleteRecipients",
      ids: someWords(ids, "alert recipient delete ID..."),
    }),
  });
}

type ChangeSpec = Omit<CommandSpec, "run"> & {
  readonly parse: (words: readonly string[], isForced: boolean) => Change;
};

function addChange(parent: Command, session: Session, { parse, ...spec }: ChangeSpec): void {
  const run: CommandSpec["run"] = async (words, options) => {
    const wanted = parse(words, isGiven(options, "force"));
    await change(session, [wanted], options);
    if ("path" in wanted && wanted.path !== null) warnOfAgent(session, wanted.path);
  };
  addCommand(parent, { ...spec, run });
}

/** Only warns, because the agent may be installed later. A CIB file may be for other hosts. */
function warnOfAgent({ file, terminal }: Session, path: string): void {
  if (file !== undefined || ALERT_AGENTS.some((name) => name === path)) return;
  try {
    accessSync(path, constants.X_OK);
  } catch (error) {
    if (systemCode(error) === "") throw error;
    terminal.err(`Warning: ${path}: cannot be executed on this host; both hosts need it`);
  }
}

/** `alert create path=PATH …`. */
function parseAlertCreate(words: readonly string[]): Change {
  const { main, ...settings } = readSections(words, ["path", "id", "description"]);
  const { path = "", id = null } = main;
  if (path === "") throw badUsage(`alert ${ALERT_USAGE.create}`);
  return { kind: "createAlert", id, path, ...settings };
}

/** `alert update ID …`. */
function parseAlertUpdate([id = "", ...words]: readonly string[]): Change {
  if (isAssignment(id)) throw badUsage(`alert ${ALERT_USAGE.update}`);
  const { main, ...settings } = readSections(words, ["path", "description"]);
  return { kind: "updateAlert", id, path: main["path"] ?? null, ...settings };
}

/** `alert recipient add ALERT value=VALUE …`. */
function parseRecipientAdd(words: readonly string[], isForced: boolean): Change {
  const [alert = "", ...rest] = words;
  const { main, ...settings } = readSections(rest, ["value", "id", "description"]);
  const { value = "", id = null } = main;
  if (isAssignment(alert) || value === "") throw badUsage(`alert recipient ${ALERT_USAGE.add}`);
  return { kind: "addRecipient", alert, id, value, ...settings, isForced };
}

/** `alert recipient update ID …`. */
function parseRecipientUpdate(words: readonly string[], isForced: boolean): Change {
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
