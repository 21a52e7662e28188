/** Reads the SELinux settings that belong to a site. `root` prefixes all paths, for tests. */
import { join } from "node:path";
import { nameSelinuxSetting, SELINUX_MODE, type SelinuxSetting } from "../../base/index.ts";
import { listFolder, readText, statOf } from "../../linux/host-checks/index.ts";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../contract.ts";
import { realPath } from "./processes/find-processes.ts";
import { pathsOf, type SitePath } from "./site-path.ts";

export const SELINUX_FS = "/sys/fs/selinux";
const BOOLEANS = { httpd: /^(?:httpd_|nis_enabled$)/, haproxy: /^(?:haproxy_|nis_enabled$)/ };
/** A folder here is created and labelled again at each boot. */
const VOLATILE = /^\/(?:run|var\/run|var\/lock|dev|proc)(?:\/|$)/;
const PATHS_AT_ONCE = 500;

/** The policy's module for a server: nginx runs under that of httpd. */
export type PolicyModule = keyof typeof BOOLEANS;

type Runner = Pick<ResourceAgentContext, "run">;
type Valued = SelinuxSetting & { readonly value: string };

/** True where SELinux is enforcing or permissive. */
export function hasSelinux(root = "/"): boolean {
  return readText(join(root, SELINUX_FS, "enforce")) !== "";
}

export function isEnforcing(root = "/"): boolean {
  return readText(join(root, SELINUX_FS, "enforce")).trim() === "1";
}

/**
 * The mode, the server's booleans that are on, the local labels of its ports, the local rules for
 * its paths, and the labels of the folders that it writes to. The labels of the files that it reads
 * are compared with those files.
 */
export async function compareSelinux(
  context: Runner,
  site: { module: PolicyModule; ports: readonly number[]; paths: readonly SitePath[] },
  root = "/",
): Promise<readonly ComparedItem[]> {
  const written = pathsOf(site.paths, "folder", "state").filter(
    (path) => !VOLATILE.test(path) && statOf(path)?.isDirectory() !== false,
  );
  const contexts = await readContexts(context, written);
  const labels = written.map((subject): Valued => {
    return { kind: "label", subject, value: contexts.get(subject)?.split(":")[2] ?? NOT_KNOWN };
  });
  const settings = [
    ...readBooleans(site.module, root).filter(({ value }) => value !== ""),
    ...readPortLabels(site.ports, root),
    ...selectRules(readLocalRules(root), site.paths),
    ...labels,
  ];
  return [
    { kind: "sysctl", name: SELINUX_MODE, value: isEnforcing(root) ? "enforcing" : "permissive" },
    ...settings.map((one) => ({
      kind: "sysctl" as const,
      name: nameSelinuxSetting(one),
      value: one.value,
    })),
  ];
}

/** All booleans that this host's policy has for the server. */
export function readBooleans(module: PolicyModule, root = "/"): readonly Valued[] {
  const folder = join(root, SELINUX_FS, "booleans");
  return listFolder(folder)
    .filter((name) => BOOLEANS[module].test(name))
    .map((subject) => {
      const value = readText(join(folder, subject)).startsWith("1") ? "on" : "";
      return { kind: "boolean", subject, value };
    });
}

/** The labels that an operator has given to these TCP ports. */
export function readPortLabels(ports: readonly number[], root = "/"): readonly Valued[] {
  const local = readText(join(root, "/var/lib/selinux", policyName(root), "active/ports.local"));
  const ranges = [...local.matchAll(/^portcon tcp (\d+)(?: *- *(\d+))? +\w+:\w+:(\w+)/gm)]
    .map(([, from, to = from, value = ""]) => ({ from: Number(from), to: Number(to), value }))
    .sort((a, b) => a.to - a.from - (b.to - b.from));
  return [...new Set(ports)].flatMap((port) => {
    const { value } = ranges.find(({ from, to }) => from <= port && port <= to) ?? {};
    return value === undefined ? [] : [{ kind: "port", subject: String(port), value }];
  });
}

/** All that `semanage fcontext` has added, in its order: of two matching rules, the later wins. */
export function readLocalRules(root = "/"): readonly Valued[] {
  const file = join(root, "/etc/selinux", policyName(root), "contexts/files/file_contexts");
  const rules = readText(`${file}.local`).matchAll(/^(\/\S*)\s+(?:-(\S)\s+)?\w+:\w+:(\w+)/gm);
  const equivalences = readText(`${file}.subs`).matchAll(/^(\/\S+)[ \t]+(\/\S*)/gm);
  return [
    ...[...rules].map(([, pattern, fileType, value = ""]): Valued => {
      const letter = fileType === undefined ? "" : `${fileType.replace("-", "f")} `;
      return { kind: "rule", subject: `${letter}${pattern}`, value };
    }),
    ...[...equivalences].map(([, subject = "", value = ""]): Valued => {
      return { kind: "equivalence", subject, value };
    }),
  ];
}

/** The full contexts of those paths that exist and have one. Links are followed. */
export async function readContexts(context: Runner, paths: readonly string[]) {
  const present = [...new Set(paths)].filter((path) => statOf(path) !== null);
  const contexts = new Map<string, string>();
  for (let at = 0; at < present.length; at += PATHS_AT_ONCE) {
    const some = present.slice(at, at + PATHS_AT_ONCE);
    const said = await context.run("stat", ["-L", "--format=%C", "--", ...some]);
    const lines = said.kind === "exited" ? said.stdout.trimEnd().split("\n") : [];
    // A path that has just been removed would shift the lines.
    if (lines.length !== some.length) continue;
    for (const [index, line] of lines.entries()) {
      if (line.includes(":")) contexts.set(some[index] ?? "", line);
    }
  }
  return contexts;
}

/** The rules that match one of the paths, or something inside a document root. */
function selectRules(rules: readonly Valued[], paths: readonly SitePath[]): readonly Valued[] {
  if (rules.length === 0) return [];
  const withTargets = (all: readonly string[]) => [...new Set([...all, ...all.map(realPath)])];
  const used = withTargets(paths.flatMap(({ path, role }) => (role === "guessed" ? [] : path)));
  const roots = withTargets(pathsOf(paths, "root"));
  return rules.filter(({ kind, subject }) => {
    const pattern = kind === "rule" ? subject.replace(/^\w /, "") : `${subject}(/.*)?`;
    const plain = pattern.replaceAll("\\", "");
    if (roots.some((top) => plain.startsWith(`${top}/`))) return true;
    try {
      const expression = new RegExp(`^(?:${pattern})$`);
      return used.some((path) => expression.test(path));
    } catch {
      return true; // Only PCRE can tell, so it is compared.
    }
  });
}

function policyName(root: string): string {
  return /^SELINUXTYPE=(\S+)/m.exec(readText(join(root, "/etc/selinux/config")))?.[1] ?? "targeted";
}
