/** The `server` lines of a configuration, each with all that it inherits. */

type Words = readonly string[];

/** The part of a `ConfigLine` that is needed here. */
interface Line {
  readonly words: Words;
  readonly section: { readonly kind: string; readonly name: string };
}

/** One `server`, or one `server-template`. */
export interface ServerLine {
  readonly group: string;
  /** A template has several. */
  readonly names: readonly string[];
  readonly isTemplate: boolean;
  readonly address: string;
  /** The words of `default-server`, and then its own. */
  readonly options: Words;
  /** The other lines of its defaults, and those of its own section. */
  readonly inherited: readonly Words[];
  readonly own: readonly Words[];
}

/** A section inherits from the defaults that it names, or else from the last ones. */
export function listServerLines(lines: readonly Line[]): readonly ServerLine[] {
  const sections = new Map<Line["section"], Words[]>();
  for (const { section, words } of lines) {
    if (sections.get(section)?.push(words) === undefined) sections.set(section, [words]);
  }
  const defaults = new Map<string | undefined, readonly Words[]>();
  return [...sections].flatMap(([{ kind, name: group }, all]) => {
    const from = all[0]?.at(-2) === "from" ? all[0].at(-1) : undefined;
    const inherited = (kind === "defaults" && from === undefined ? [] : defaults.get(from)) ?? [];
    if (kind === "defaults") {
      defaults.set(group, [...inherited, ...all]).set(undefined, [...inherited, ...all]);
    }
    if (kind !== "backend" && kind !== "listen") return [];
    const own = all.filter(([first]) => first !== "server" && first !== "server-template");
    const usual: string[] = [];
    return [...inherited, ...all].flatMap(([keyword, ...words]): readonly ServerLine[] => {
      if (keyword === "default-server") usual.push(...words);
      const isTemplate = keyword === "server-template";
      if (keyword !== "server" && !isTemplate) return [];
      const [name = "", range = ""] = words;
      const [address = "", ...options] = words.slice(isTemplate ? 2 : 1);
      const names = isTemplate ? listSlots(name, range) : [name];
      return [
        { group, names, isTemplate, address, options: [...usual, ...options], inherited, own },
      ];
    });
  });
}

/** True if the last word about this flag switches it on. */
export function hasFlag({ options }: ServerLine, flag: string): boolean {
  return options.lastIndexOf(flag) > options.lastIndexOf(`no-${flag}`);
}

/** The last value of an option. */
export function optionOf({ options }: ServerLine, name: string): string | undefined {
  const at = options.lastIndexOf(name);
  return at < 0 ? undefined : options[at + 1];
}

function listSlots(prefix: string, range: string): readonly string[] {
  const [, first = "1", last = "0"] = /^(?:(\d{1,5})-)?(\d{1,5})$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  return Array.from({ length }, (_, at) => `${prefix}${Number(first) + at}`);
}
