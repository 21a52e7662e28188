/**
 * Who gets a file from a server, by its configuration alone. Each server's `file-access.ts` reads
 * that. A stranger has no login, no certificate, and no address that a rule names.
 */
import { setFlagsFromString } from "node:v8";

/** The files of a host as they are, were or would be. Links are followed. */
export interface FileView {
  /** "" for a file that is not there. */
  readonly readText: (path: string) => string;
  readonly listFolder: (path: string) => readonly string[];
  readonly exists: (path: string) => boolean;
}

/** One URL under which a site has a file. */
export interface Way {
  /** `some`: a login or an access rule lets some clients through. `all`: nobody gets the file. */
  readonly keepsOut: "nobody" | "some" | "all";
  /**
   * Rules whose effect on a stranger is not known, as text. They are only compared: a file becomes
   * public if one of them goes.
   */
  readonly conditions: readonly string[];
}

/** A virtual host. */
export interface SiteAccess {
  /** Equal for two sites that have the same rules, apart from those in files among the pages. */
  readonly key: string;
  /** The folders and files that it may serve, as configured. */
  readonly roots: readonly string[];
  /** For a path below one of the roots. */
  readonly listWays: (path: string) => readonly Way[];
}

/** The condition of a script: clients get its output, and not its text. */
export const IS_SCRIPT = "script";

/** Variables of nginx and httpd, back references, and those of mod_vhost_alias. */
const VARIABLE = /\$\{\w+\}|\$\w+|%-?\d[\d.+-]*/g;
const COMPILED_MAX = 10_000;

const compiled = new Map<string, RegExp | null>();

/** Whether a Perl-compatible expression matches. Null: JavaScript cannot read it. */
export function matchesPattern(pattern: string, text: string, ignoresCase = false): boolean | null {
  const key = `${Number(ignoresCase)}${pattern}`;
  if (compiled.size >= COMPILED_MAX) compiled.clear();
  if (!compiled.has(key)) compiled.set(key, compile(pattern, ignoresCase));
  return compiled.get(key)?.test(text) ?? null;
}

function compile(pattern: string, ignoresCase: boolean): RegExp | null {
  // Clients choose the names of uploads, so a match that takes long changes to a linear engine.
  if (compiled.size === 0)
    setFlagsFromString("--enable-experimental-regexp-engine-on-excessive-backtracks");
  const source = pattern.replaceAll("(?i)", "").replace(/\(\?(?:P?<\w+>|i:)/g, "(");
  if (/\\[AzZQhK]|\[\[:/.test(source)) return null;
  try {
    return new RegExp(source, ignoresCase || pattern.includes("(?i") ? "i" : "");
  } catch {
    return null;
  }
}

/** A root without its final slash. One with a variable stands for the folder above that. */
export function folderOfRoot(root: string): string {
  return root.replace(/[^/]*[$%].*/s, "").replace(/\/+$/, "") || "/";
}

/** The part of a path after a root, in which each variable is one name. Null: it lies elsewhere. */
export function findRest(root: string, path: string): string | null {
  if (!/[$%]/.test(root)) return path.startsWith(root) ? path.slice(root.length) : null;
  const [wanted, names] = [root.replace(/\/$/, "").split("/"), path.split("/")];
  const fits = wanted.every((part, at) => {
    const [fixed, name] = [part.split(VARIABLE), names[at]];
    if (name === undefined || fixed.length === 1) return name === part;
    return name.startsWith(fixed[0] ?? "") && name.endsWith(fixed.at(-1) ?? "");
  });
  const rest = names.slice(wanted.length).join("/");
  return !fits ? null : root.endsWith("/") || rest === "" ? rest : `/${rest}`;
}

/** The condition of a site that only this host can reach, as through a proxy in front of it. */
export function listLoopback(places: readonly string[]): readonly string[] {
  const isLocal = (place: string): boolean => /^(?:127\.|\[::1\]|localhost\b|unix:)/.test(place);
  return places.length > 0 && places.every(isLocal) ? [`listen ${places.join(" ")}`] : [];
}

/** The stricter of several answers. */
export function chooseStrictest(all: readonly Way["keepsOut"][]): Way["keepsOut"] {
  return all.includes("all") ? "all" : all.includes("some") ? "some" : "nobody";
}
