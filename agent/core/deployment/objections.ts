/** What the files themselves say against a deployment, before any of them is replaced. */
import type { NodeName } from "../model/index.ts";
import type { DeployStop } from "./deploy-stop.ts";

/** Directives by which a server takes an address or a name as its own. */
const OWN_DIRECTIVE =
  /^(?:bind|listen|server_?name|serveralias|<virtualhost|source|proxy_bind|stats socket|node)\s/i;
/** Stands for a host's own name or address, when lines of the two hosts are compared. */
const ITSELF = "\0";

/** A file that the new configuration needs, and that the revision does not bring. */
export interface Wanted {
  /** The path where the way to it leaves the deployed folders. */
  readonly path: string;
  /** The path as the configuration has it. */
  readonly name: string;
  readonly kind: "config" | "module" | "data" | "content";
  /** `deploy_exclude` says that each host has its own. */
  readonly isExcluded: boolean;
  readonly isHere: boolean;
}

/** The needs of the leader's files, and what the follower has. */
export interface Needs {
  readonly leader: NodeName;
  readonly follower: NodeName;
  readonly undefinedNames: readonly string[];
  readonly wanted: readonly Wanted[];
  /** The wanted paths that the follower lacks. */
  readonly absent: readonly string[];
  /** The undefined names and the files of the configuration that has served so far. */
  readonly former: readonly string[];
  /** True: the follower has never had the site, so all is new to it. */
  readonly isFirstCopy?: boolean;
  /** True: no page is compared, so nothing else would find a typo in the name of a root. */
  readonly isUnchecked?: boolean;
}

/** Names and files that would be missed. Only what a host lacks alone counts if it is not new. */
export function findUnmet(needs: Needs): readonly DeployStop[] {
  const { leader, follower } = needs;
  const [former, absent] = [new Set(needs.former), new Set(needs.absent)];
  const names = needs.undefinedNames.filter((name) => !former.has(name));
  const files = needs.wanted.flatMap((one): readonly DeployStop[] => {
    const isNew = !former.has(one.name);
    const stop = (code: DeployStop["code"], node: NodeName) => [{ code, node, subject: one.path }];
    const isRoot = one.kind === "content" && needs.isUnchecked && !needs.isFirstCopy;
    if (!one.isHere) return (one.kind === "data" || isRoot) && isNew ? stop("noFile", leader) : [];
    if (!absent.has(one.path)) return [];
    // Content that the follower has lacked before is a finding, and holds up no other change.
    if (one.kind === "content" && (!isNew || needs.isFirstCopy)) return [];
    if (one.isExcluded) return isNew && one.kind !== "config" ? stop("noFile", follower) : [];
    return stop(one.kind === "module" ? "lacksModule" : "lacksFile", follower);
  });
  return [
    ...names.map((subject) => ({ code: "undefinedName", node: leader, subject }) as const),
    ...files,
  ];
}

/** A file that a deployment changes on one host. */
export interface ChangedText {
  readonly path: string;
  readonly old: string;
  readonly next: string;
}

/** The names and addresses of the host whose files change, and those of the other host. */
export interface Identities {
  readonly node: NodeName;
  readonly own: readonly string[];
  readonly other: readonly string[];
}

/**
 * Finds a line of one host that a change would copy, or overwrite: the same line with the other
 * host's name or address, or a listener or name of one host without its like for the other.
 */
export function findOwnLine(texts: readonly ChangedText[], hosts: Identities): DeployStop | null {
  const own = patternOf(hosts.own.filter((word) => !hosts.other.includes(word)));
  const other = patternOf(hosts.other.filter((word) => !hosts.own.includes(word)));
  const formsOf = (side: "old" | "next", pattern: RegExp) =>
    new Map(
      texts.flatMap(({ path, [side]: text }) =>
        listStatements(text).flatMap((line) => {
          const form = line.replace(pattern, ITSELF);
          return form === line ? [] : [[form, { path, line }] as const];
        }),
      ),
    );
  const [oldOwn, oldOther] = [formsOf("old", own), formsOf("old", other)];
  const [newOwn, newOther] = [formsOf("next", own), formsOf("next", other)];
  const isLone = (form: string): boolean => !newOwn.has(form) && !oldOther.has(form);
  const [, found] =
    [...newOther].find(
      ([form]) => isLone(form) && (oldOwn.has(form) || OWN_DIRECTIVE.test(form)),
    ) ??
    [...oldOwn].find(([form]) => isLone(form) && OWN_DIRECTIVE.test(form)) ??
    [];
  if (found === undefined) return null;
  // Any other line may have a secret.
  const [directive = "", ...words] = found.line.split(" ");
  const place = words.find((word) => word.search(own) >= 0 || word.search(other) >= 0) ?? words[0];
  const detail = OWN_DIRECTIVE.test(found.line) ? `${directive} ${place}` : directive;
  return { code: "ownLine", node: hosts.node, subject: found.path, detail };
}

/** The words as whole names or addresses; a name may go on with its domain. */
function patternOf(words: readonly string[]): RegExp {
  const escaped = words
    .toSorted((a, b) => b.length - a.length)
    .map((one) => one.replace(/[^\w-]/g, "\\$&"));
  return new RegExp(`(?<![\\w.-])(?:${escaped.join("|") || "(?!)"})(?![\\w-])`, "gi");
}

function listStatements(text: string): readonly string[] {
  const lines = text.replace(/(?:^|\s)#.*/gm, "").split(/[\n;{}]/);
  return lines.map((line) => line.trim().replace(/\s+/g, " "));
}
