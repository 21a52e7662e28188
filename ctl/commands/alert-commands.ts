/** `lbctl alert …`: the recipients that the cluster notifies of events. */
import { constants } from "node:fs";
import { ALERT_AGENTS, type Change } from "../../agent/core/model/index.ts";
import { visibleLine } from "../../base/index.ts";
import { badUsage, failed, refused } from "../ctl-error.ts";
import { mayAccess } from "../host/own-process.ts";
import { optionalWord, parseValues, someWords } from "../parse/parse-values.ts";
import { renderAlerts } from "../render/configuration/render-config.ts";
import type { Session } from "../session.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT, type Run, SHOW_SECRETS } from "./command-kit.ts";

const TWICE = ["--force", "allow the same value as another recipient of the alert"] as const;

const SETTINGS = "[description=TEXT] [options NAME=[VALUE]...] [meta NAME=[VALUE]...]";
/** The words after each command. */
const ALERT_USAGE = {
  create: `create path=PATH [id=ID] ${SETTINGS}`,
  update: `update ID [path=PATH] ${SETTINGS}`,
  add: `add ALERT value=VALUE [id=ID] ${SETTINGS}`,
  updateRecipient: `update ID [value=VALUE] ${SETTINGS}`,
} as const;

export const ALERT_COMMAND: CommandSpec = {
  name: "alert",
  summary: "send mail, call a webhook or run a script when something happens",
  options: [FORMAT, SHOW_SECRETS],
  run: showAlerts,
  commands: [
    {
      name: "config",
      summary: "show the alerts",
      aliases: ["show"],
      options: [FORMAT, SHOW_SECRETS],
      run: showAlerts,
    },
    {
      name: ALERT_USAGE.create,
      summary: "call an agent for events: mail, webhook, or a Pacemaker alert agent",
      run: changeBy(parseAlertCreate),
    },
    {
      name: ALERT_USAGE.update,
      summary: "change an alert; an empty value removes an option",
      run: changeBy(parseAlertUpdate),
    },
    {
      name: "delete ID...",
      summary: "remove alerts with their recipients",
      aliases: ["remove"],
      run: changeBy((ids) => ({ kind: "deleteAlerts", ids: someWords(ids, "alert delete ID...") })),
    },
    {
      name: "test [ID]",
      summary: "send an alert from this host to each recipient, and show what the agent says",
      run: testAlerts,
    },
    {
      name: "recipient",
      summary: "manage the recipients of an alert",
      commands: [
        {
          name: ALERT_USAGE.add,
          summary: "add a recipient to an alert",
          options: [TWICE],
          run: changeBy(parseRecipientAdd),
        },
        {
          name: ALERT_USAGE.updateRecipient,
          summary: "change a recipient; an empty value removes an option",
          options: [TWICE],
          run: changeBy(parseRecipientUpdate),
        },
        {
          name: "delete ID...",
          summary: "remove recipients",
          aliases: ["remove"],
          run: changeBy((ids) => ({
            kind: "deleteRecipients",
            ids: someWords(ids, "alert recipient delete ID..."),
          })),
        },
      ],
    },
  ],
};

async function showAlerts(call: Call): Promise<void> {
  const { alerts = [] } = await call.getCib();
  call.show(alerts, (facts) => renderAlerts(facts).join("\n"));
}

async function testAlerts(call: Call, words: readonly string[]): Promise<void> {
  const id = optionalWord(words, "alert test [ID]");
  const tests = await call.withAgent((agent) => agent.testAlerts(id ?? ""));
  if (tests.length === 0) throw refused("there is no recipient to notify; 'lbctl alert' shows why");
  for (const { to, isOk, said } of tests) {
    const line = `${to}: ${isOk ? "done" : "failed"}${said === "" ? "" : `, ${said}`}`;
    call.terminal.out(visibleLine(line));
  }
  const failures = tests.filter(({ isOk }) => !isOk).length;
  if (failures > 0) throw failed(`${failures} of ${tests.length} recipients not reached`);
}

/** A command that makes the change which `parse` reads from its words. */
function changeBy(parse: (words: readonly string[], isForced: boolean) => Change): Run {
  return async (call, words) => {
    const wanted = parse(words, call.has("force"));
    await call.change([wanted]);
    if ("path" in wanted && wanted.path !== null) warnOfAgent(call, wanted.path);
  };
}

/** Only warns, because the agent may be installed later. A CIB file may be for other hosts. */
function warnOfAgent({ file, terminal }: Session, path: string): void {
  if (file !== undefined || ALERT_AGENTS.some((name) => name === path)) return;
  if (mayAccess(path, constants.X_OK)) return;
  terminal.err(`Warning: ${path}: cannot be executed on this host; both hosts need it`);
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

/** Words before `options` and `meta` describe the alert or recipient, and need a known name. */
function readSections(words: readonly string[], known: readonly string[]) {
  const sections: Record<string, string[]> = { main: [], options: [], meta: [] };
  let section = "main";
  for (const word of words) {
    if (word === "options" || word === "meta") section = word;
    else sections[section]?.push(word);
  }
  const valuesOf = (name: string) => parseValues(sections[name] ?? []);
  const main = valuesOf("main");
  const unknown = Object.keys(main).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const hint = `allowed options are: ${known.join(", ")}; the agent's options go after 'options'`;
    throw refused(`invalid option '${unknown}', ${hint}`);
  }
  const description = main["description"] ?? null;
  return { main, description, options: valuesOf("options"), meta: valuesOf("meta") };
}
