/**
 * The directives of a configuration, as far as readiness and drift need them. The server itself
 * reports which files it includes where, which modules it has and which other conditions hold; here
 * only the lines are read. The effect of conditions on requests is not known.
 */
import { basename, dirname, join, resolve } from "node:path";
import { DISK, expandGlob } from "../server-process/expand-glob.ts";
import type { FileView } from "../server-process/file-access.ts";

/** One file of a configuration: `line` is where the file above it in the list includes it. */
export interface IncludedFile {
  readonly path: string;
  /** 0 for the main file, 1 for one that it includes, and so on. */
  readonly depth: number;
  readonly line: number;
}

/** A section that a directive is in. The same section has the same `id`. */
export interface Section {
  readonly id: string;
  readonly name: string;
  readonly args: readonly string[];
}

/** One directive; names of directives and sections are in lower case. */
export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  /** The outermost first; conditions that hold are left out. */
  readonly sections: readonly Section[];
  /** `file:line`, for people. */
  readonly place: string;
}

/** The facts that decide conditions and variables of a configuration. */
export interface ConfigSurroundings {
  /** Names such as `ssl_module`. */
  readonly modules: ReadonlySet<string>;
  /** Definitions on the command line, with their values. */
  readonly defines: ReadonlyMap<string, string>;
  readonly environment: Readonly<Record<string, string>>;
  /** Judges a line such as `<IfVersion >= 2.4>`. Absent: all of them hold. */
  readonly holds?: (line: string) => boolean;
}

interface OpenSection extends Section {
  readonly isCondition: boolean;
  readonly isActive: boolean;
}

interface Where {
  readonly place: string;
  readonly open: OpenSection[];
}

/** What a reader finds out by itself, where the server has reported nothing. */
interface Unreported {
  readonly view: FileView;
  readonly modules: Set<string>;
  /** Null until the main file is read. */
  serverRoot: string | null;
}

interface LogicalLine {
  readonly text: string;
  readonly first: number;
  readonly last: number;
}

const CONDITION = /^if(?:module|define|version|file|directive|section)$/;
/** Macros that use each other would never end. */
const DEPTH_MAX = 20;
/** Modules whose source file is not named after them. */
const SOURCES: ReadonlyMap<string, string> = new Map([
  ["event.c", "mpm_event_module"],
  ["worker.c", "mpm_worker_module"],
  ["prefork.c", "mpm_prefork_module"],
  ["http_core.c", "http_module"],
]);

/** Modules that no `LoadModule` names. */
const BUILT_IN = ["core", "so", "http", "unixd", "version", "log_config", "logio", "watchdog"];

/** Reads the files in the order in which the server does. Those that are gone have no lines. */
export function readDirectives(
  files: readonly IncludedFile[],
  surroundings: ConfigSurroundings,
): Directive[] {
  return files.length === 0 ? [] : new DirectiveReader(files, surroundings).read();
}

/**
 * Returns a reader for files that need not be in place, so the server cannot be asked. It follows
 * `Include` and `LoadModule` itself, and knows no variable of the environment. Give it the main
 * file first: modules and definitions carry over to the next file, such as a `.htaccess`.
 */
export function openViewReader(view: FileView): (path: string) => Directive[] {
  const modules = new Set(BUILT_IN.map((name) => `${name}_module`));
  const surroundings = { modules, defines: new Map(), environment: {} };
  const reader = new DirectiveReader([], surroundings, { view, modules, serverRoot: null });
  return (path) => reader.readAlone(path);
}

/** Splits a line as httpd does: at blanks, except inside double or single quotes. */
export function splitDirective(text: string): string[] {
  const words = text.match(/"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\S+/g) ?? [];
  return words.map((word) =>
    /^["']/.test(word) ? word.replace(/^(["'])(.*?)\1?$/, "$2").replace(/\\(["'\\])/g, "$1") : word,
  );
}

/** Joins lines that end with a backslash; comments and empty lines are left out. */
export function joinLines(text: string): LogicalLine[] {
  const found: LogicalLine[] = [];
  let kept = "";
  let first = 0;
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (kept === "") first = index + 1;
    const isContinued = line.endsWith("\\") && !line.endsWith("\\\\");
    kept += isContinued ? line.slice(0, -1) : line;
    if (isContinued) continue;
    const whole = kept.trim();
    if (whole !== "" && !whole.startsWith("#")) found.push({ text: whole, first, last: index + 1 });
    kept = "";
  }
  return found;
}

class DirectiveReader {
  readonly #files: readonly IncludedFile[];
  readonly #surroundings: ConfigSurroundings;
  readonly #unreported: Unreported | undefined;
  readonly #found: Directive[] = [];
  readonly #defines: Map<string, string>;
  readonly #macros = new Map<string, { names: readonly string[]; lines: string[] }>();
  /** The lines of the macro whose definition is being read. */
  #body: string[] | null = null;

  constructor(
    files: readonly IncludedFile[],
    surroundings: ConfigSurroundings,
    unreported?: Unreported,
  ) {
    this.#files = files;
    this.#unreported = unreported;
    this.#surroundings = surroundings;
    this.#defines = new Map(surroundings.defines);
  }

  read(): Directive[] {
    this.#readFile(0, []);
    return this.#found;
  }

  readAlone(path: string): Directive[] {
    const unreported = this.#unreported;
    const folder = dirname(path);
    // RHEL has the main file in a folder `conf`, and Debian in the server's folder itself.
    if (unreported?.serverRoot === null) {
      unreported.serverRoot = basename(folder) === "conf" ? dirname(folder) : folder;
      this.#found.push({
        name: "serverroot",
        args: [unreported.serverRoot],
        sections: [],
        place: "",
      });
    }
    this.#include(path, [], 0);
    return this.#found.splice(0);
  }

  /** Reads a file, or all files in a folder. */
  #include(path: string, above: readonly OpenSection[], depth: number): void {
    const view = this.#unreported?.view;
    if (view === undefined || depth > DEPTH_MAX) return;
    const open = [...above];
    for (const { text, first } of joinLines(view.readText(path)))
      this.#readLine(text, { place: `${path}:${first}`, open }, depth);
    for (const name of view.listFolder(path)) this.#include(join(path, name), above, depth + 1);
  }

  #follow({ name, args: [first = ""] }: Directive, { open }: Where, depth: number): void {
    const unreported = this.#unreported;
    if (unreported === undefined) return;
    if (name === "loadmodule") unreported.modules.add(first);
    if (name === "serverroot") unreported.serverRoot = first;
    if (name !== "include" && name !== "includeoptional") return;
    const { paths } = expandGlob(resolve(unreported.serverRoot ?? "/", first), unreported.view);
    for (const path of paths) this.#include(path, open, depth + 1);
  }

  #readFile(index: number, above: readonly OpenSection[]): void {
    const file = this.#files[index];
    if (file === undefined) return;
    const open = [...above];
    const children = this.#childrenOf(index);
    for (const line of joinLines(DISK.readText(file.path))) {
      this.#readLine(line.text, { place: `${file.path}:${line.first}`, open }, 0);
      for (const child of children) {
        const at = this.#files[child]?.line ?? 0;
        if (at >= line.first && at <= line.last) this.#readFile(child, open);
      }
    }
  }

  /** Indexes of the files that this one includes itself. */
  #childrenOf(index: number): number[] {
    const depth = this.#files[index]?.depth ?? 0;
    const children: number[] = [];
    for (let at = index + 1; (this.#files[at]?.depth ?? depth) > depth; at++)
      if (this.#files[at]?.depth === depth + 1) children.push(at);
    return children;
  }

  #readLine(text: string, where: Where, depth: number): void {
    const { open, place } = where;
    const isActive = open.every((section) => section.isActive);
    if (/^<\/macro/i.test(text) && this.#body !== null) this.#body = null;
    else if (this.#body !== null) this.#body.push(text);
    else if (/^<macro\s/i.test(text) && isActive) {
      const [, name = "", ...names] = splitDirective(text.replace(/>$/, ""));
      this.#body = [];
      this.#macros.set(name.toLowerCase(), { names, lines: this.#body });
    } else if (text.startsWith("</")) open.pop();
    else if (text.startsWith("<")) open.push(this.#openSection(text, place, isActive));
    else if (isActive) this.#take(text, where, depth);
  }

  #take(text: string, where: Where, depth: number): void {
    const [word = "", ...args] = splitDirective(this.#expand(text));
    const [name, [first = "", ...values]] = [word.toLowerCase(), args];
    if (name === "define") this.#defines.set(first, values[0] ?? "");
    if (name === "undefine") this.#defines.delete(first);
    const macro =
      name === "use" && depth < DEPTH_MAX ? this.#macros.get(first.toLowerCase()) : null;
    for (const line of macro?.lines ?? []) {
      this.#readLine(fillMacro(line, macro?.names ?? [], values), where, depth + 1);
    }
    const sections = where.open
      .filter(({ isCondition }) => !isCondition)
      .map(({ id, name: sectionName, args: words }) => ({ id, name: sectionName, args: words }));
    const directive = { name, args, sections, place: where.place };
    this.#found.push(directive);
    this.#follow(directive, where, depth);
  }

  #openSection(text: string, place: string, isReached: boolean): OpenSection {
    const line = this.#expand(text);
    const [word = "", ...args] = splitDirective(line.replace(/^<\s*/, "").replace(/>\s*$/, ""));
    const name = word.toLowerCase();
    const isCondition = CONDITION.test(name);
    const isActive = isReached && (!isCondition || this.#holds(name, args[0] ?? "", line));
    // One use of a macro may open several sections.
    return { id: `${place} ${this.#found.length}`, name, args, isCondition, isActive };
  }

  #holds(name: string, condition: string, line: string): boolean {
    const isNegated = condition.startsWith("!");
    const word = isNegated ? condition.slice(1) : condition;
    const { modules, holds } = this.#surroundings;
    if (name === "ifdefine") return this.#defines.has(word) !== isNegated;
    return name === "ifmodule"
      ? modules.has(moduleOf(word)) !== isNegated
      : (holds?.(line) ?? true);
  }

  #expand(text: string): string {
    const { environment } = this.#surroundings;
    return text.replace(
      /\$\{([^}:]+)\}/g,
      (whole, name: string) => this.#defines.get(name) ?? environment[name] ?? whole,
    );
  }
}

/** Puts the values in place of a macro's parameters, the longest name first; `@` quotes one. */
function fillMacro(line: string, names: readonly string[], values: readonly string[]): string {
  const pairs = names.map((name, at) => ({ name, value: values[at] ?? "" }));
  return pairs
    .sort((a, b) => b.name.length - a.name.length)
    .reduce(
      (text, { name, value }) => text.split(name).join(name[0] === "@" ? `"${value}"` : value),
      line,
    );
}

/** `mod_ssl.c` and `ssl_module` are the same. */
function moduleOf(word: string): string {
  return SOURCES.get(word) ?? word.replace(/^mod_(.+)\.c$/, "$1_module");
}
