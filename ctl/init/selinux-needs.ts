/** Brings the SELinux settings of a site from the first host to a new one. */
import type { NameValues } from "../../agent/core/model/index.ts";
import {
  CONNECT_BOOLEANS,
  nameSelinuxSetting,
  parseSelinuxName,
  relabelCommand,
  type SelinuxSetting,
  selinuxCommand,
} from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { findProgram } from "../../linux/find-program.ts";
import { type ComparedItem, NOT_KNOWN } from "../../resource-agents/contract.ts";
import {
  hasSelinux,
  readBooleans,
  readContexts,
  readLocalRules,
  readPortLabels,
} from "../../resource-agents/server-process/selinux-state.ts";
import { command, type InitStep, type Note } from "./plan-steps.ts";

const RUNNER = {
  run: (program: string, words: readonly string[]) =>
    runCommand(program, words, { timeoutMs: 60_000 }),
};

interface SettingChange extends SelinuxSetting {
  readonly text: string;
  /** The shell command that makes it, and the one that takes it back. */
  readonly line: string;
  readonly undo: string;
}

/** The settings among the compared items of a server, by name. */
export function pickSelinux(items: readonly ComparedItem[]): NameValues {
  return Object.fromEntries(
    items.flatMap((one) =>
      one.kind === "sysctl" && parseSelinuxName(one.name) && one.value !== NOT_KNOWN
        ? [[one.name, one.value]]
        : [],
    ),
  );
}

/** The subjects of one kind, such as the folders that have labels. */
export function listSubjects(
  settings: NameValues,
  kind: SelinuxSetting["kind"],
): readonly string[] {
  return Object.keys(settings)
    .map(parseSelinuxName)
    .flatMap((one) => (one?.kind === kind ? one.subject : []));
}

/** A note for each folder with a label of the server that only `chcon` has set. */
export async function noteUnsavedLabels(folders: readonly string[]): Promise<readonly Note[]> {
  if (folders.length === 0) return [];
  // -F includes the types that a plain restorecon spares and a full relabel does not.
  // In its own domain it may write to a pipe, but not to the socket that Node.js gives a child.
  const said = await RUNNER.run("sh", [
    "-c",
    'restorecon -n -v -F -- "$@" | cat',
    "sh",
    ...folders,
  ]);
  const line = /^Would relabel (.+) from \w+:\w+:((?:httpd|haproxy)_\w+)\S* to \w+:\w+:(\w+)/gm;
  return [...(said.kind === "exited" ? said.stdout : "").matchAll(line)]
    .filter(([, , type, saved]) => type !== saved)
    .map(([, path = "", type = ""]) => ({
      text: `${path}: a relabel would remove its SELinux type ${type}; add a rule on both hosts`,
      command: relabelCommand(path, type),
    }));
}

/** The steps that give this host those settings. They follow the creation of the folders. */
export async function planSelinux(
  wanted: NameValues = {},
  root = "/",
): Promise<readonly InitStep[]> {
  if (!hasSelinux(root)) return [];
  const present = await readPresent(wanted, root);
  const changes = Object.entries(wanted).flatMap(([name, to]): readonly SettingChange[] => {
    const [setting, from = ""] = [parseSelinuxName(name), present.get(name)];
    if (setting === null || from === to) return [];
    // Another policy may lack a boolean, and `planHost` turns on those for backends.
    if (setting.kind === "boolean" && (!present.has(name) || isForBackends(setting))) return [];
    const [line, undo] = [selinuxCommand(setting, from, to), selinuxCommand(setting, to, from)];
    return [{ ...setting, text: `set the ${name} to ${to}`, line, undo }];
  });
  const of = (...kinds: readonly SelinuxSetting["kind"][]) =>
    changes.filter(({ kind }) => kinds.includes(kind));
  const managed =
    findProgram("semanage") === null
      ? of("port", "rule", "equivalence").map(leaveToOperator)
      : [...of("port").map(planChange), ...planRules(of("rule", "equivalence"))];
  return [...managed, ...of("boolean", "label").map(planChange)];
}

function planChange({ kind, subject, text, line, undo }: SettingChange): InitStep {
  const step = { text, run: [command("sh", "-c", line)] };
  // An undo keeps the folders, so it keeps their labels.
  if (kind === "label") return step;
  return { ...step, key: `${kind} ${subject}`, undo: [command("sh", "-c", undo)] };
}

/**
 * They stay with the folders in an undo. `semanage import` would be faster, but it reorders rules,
 * and succeeds without any where the policy keeps it from reading our socket.
 */
function planRules(rules: readonly SettingChange[]): readonly InitStep[] {
  if (rules.length === 0) return [];
  const text = `add the SELinux rules for ${rules.map(({ subject }) => subject).join(", ")}`;
  return [{ text, run: rules.map(({ line }) => command("sh", "-c", line)) }];
}

function leaveToOperator({ line }: SettingChange): InitStep {
  return { text: `semanage is not installed, so this is left to you: ${line}`, run: [] };
}

function isForBackends({ subject }: SelinuxSetting): boolean {
  return Object.values(CONNECT_BOOLEANS)
    .flat()
    .some((name) => name === subject);
}

async function readPresent(wanted: NameValues, root: string): Promise<ReadonlyMap<string, string>> {
  const contexts = await readContexts(RUNNER, listSubjects(wanted, "label"));
  const settings = [
    ...readBooleans("httpd", root),
    ...readBooleans("haproxy", root),
    ...readPortLabels(listSubjects(wanted, "port").map(Number), root),
    ...readLocalRules(root),
    ...[...contexts].map(([subject, context]) => {
      return { kind: "label", subject, value: context.split(":")[2] ?? "" } as const;
    }),
  ];
  return new Map(settings.map((one) => [nameSelinuxSetting(one), one.value]));
}
