/** Breaks text into lines for a screen, never inside a word, an address, a path or a command. */

/** Programs that messages advise, and whose second word need not be an option. */
const PROGRAMS = new Set(
  [
    ["lbctl", "pcs", "systemctl", "journalctl", "sudo", "ssh", "scp", "certbot", "openssl"],
    ["dnf", "apt-get", "snap", "ip", "nft", "nmcli", "ping", "curl", "getent", "modprobe"],
    ["semanage", "restorecon", "chmod", "chown", "useradd", "groupadd", "a2enmod"],
    ["cat", "cp", "echo", "mkdir", "mv", "printf", "rm", "touch"],
  ].flat(),
);
/** Words that show that a sentence has gone on after a command, or that there was no command. */
const PROSE = new Set(
  "the an is are was does has have which that there here shows it its so because".split(" "),
);
/** Words that introduce a command in a sentence. */
const BEFORE_COMMAND = /:$|^(?:[Rr]un|[Tt]ype|with|then|by)$/;
const PROGRAM_NAME = /^[a-z/][\w./-]*$/;
const OPTION = /^--?[a-zA-Z]/;

/** Lines of at most `columns`, but for a word or a command that is longer by itself. */
export function wrapText(text: string, columns: number, indent: number): readonly string[] {
  if (columnsOf(text) <= columns) return [text];
  const start = /^\s*(?:\* )?/.exec(text)?.[0] ?? "";
  const [first = "", ...rest] = splitAtBreaks(text.slice(start.length), columns - indent);
  return fill([`${start}${first}`, ...rest], columns, indent);
}

/** The same for shell commands. They are broken only where a shell reads them as before. */
export function wrapCommands(text: string, columns: number, indent: number): readonly string[] {
  if (columnsOf(text) <= columns) return [text];
  const words = splitWords(text);
  const commentAt = words.includes("#") ? words.indexOf("#") : words.length;
  const starts = [...words.keys()].filter(
    (at) => at === 0 || at === commentAt || (at < commentAt && words[at - 1] === "&&"),
  );
  const parts = starts.map((at, index) => words.slice(at, starts[index + 1]).join(" "));
  return fill(parts, columns, indent);
}

/** Joins the parts with blanks, and begins a new line where the next part has no room. */
function fill([first = "", ...rest]: readonly string[], columns: number, indent: number) {
  const lines: string[] = [];
  let line = first;
  for (const part of rest) {
    // An empty part is a further blank, which must not begin a line.
    if (part === "" || columnsOf(`${line} ${part}`) <= columns) line += ` ${part}`;
    else {
      lines.push(line.trimEnd());
      line = `${" ".repeat(indent)}${part}`;
    }
  }
  return [...lines, line];
}

/** True for a sentence, as opposed to a command or a list of commands. */
export function isProse(text: string): boolean {
  return splitWords(text).some((word) => PROSE.has(word));
}

/** The parts between which a line may be broken. `room` is the width of a continuation line. */
function splitAtBreaks(text: string, room: number): readonly string[] {
  const words = splitWords(text);
  const parts: string[] = [];
  for (let at = 0; at < words.length; ) {
    const end = beginsCommand(words, at) ? endOfCommand(words, at) : at + 1;
    const part = words.slice(at, end).join(" ");
    const inner = part.slice(1).split(" ");
    // A quotation that fits no line is broken too, unless it is a command or a path.
    const isLongQuote = end === at + 1 && /^["']/.test(part) && columnsOf(part) > room;
    const isBreakable = isLongQuote && !beginsCommand(inner, 0) && !part.startsWith("/", 1);
    parts.push(...(isBreakable ? part.split(" ") : [part]));
    at = end;
  }
  return parts;
}

/** Splits at each blank outside of quotation marks. An apostrophe inside a word quotes nothing. */
function splitWords(text: string): readonly string[] {
  const words: string[] = [];
  const lastMarks = { '"': text.lastIndexOf('"'), "'": text.lastIndexOf("'") };
  let [from, mark] = [0, ""];
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at);
    if (mark !== "") mark = character === mark ? "" : mark;
    else if (character === '"' || character === "'") {
      const isOpening = at === from || "=(".includes(text.charAt(at - 1));
      if (isOpening && at < lastMarks[character]) mark = character;
    } else if (character === " ") {
      words.push(text.slice(from, at));
      from = at + 1;
    }
  }
  return [...words, text.slice(from)];
}

function beginsCommand(words: readonly string[], at: number): boolean {
  const [before = ":", word = "", next = ""] = [words[at - 1], words[at], words[at + 1]];
  const name = word.replace(/^\(/, "");
  if (!PROGRAM_NAME.test(name) || PROSE.has(next)) return false;
  if (name === "lbctl") return true;
  const isIntroduced = name !== word || BEFORE_COMMAND.test(before);
  return isIntroduced && (PROGRAMS.has(name) || OPTION.test(next));
}

/** The index of the first word after the command. */
function endOfCommand(words: readonly string[], start: number): number {
  for (let at = start + 1; at < words.length; at++) {
    const [before = "", word = ""] = [words[at - 1], words[at]];
    // Commands that are joined by a semicolon are pasted together.
    const isJoined =
      before.endsWith(";") && (PROGRAMS.has(word) || OPTION.test(words[at + 1] ?? ""));
    const isAtPunctuation = /[^\\][.,:;)]$/.test(before) && !isJoined;
    if (isAtPunctuation || PROSE.has(word) || word === "" || word.startsWith("(")) return at;
  }
  return words.length;
}

const TAB_COLUMNS = 8;

/** The columns that a line takes on a screen. */
export function columnsOf(line: string): number {
  if (/^[ -~]*$/.test(line)) return line.length;
  let used = 0;
  for (const character of line) {
    used += character === "\t" ? TAB_COLUMNS - (used % TAB_COLUMNS) : widthOf(character);
  }
  return used;
}

/** The columns of one character: two, one or none. */
export function widthOf(character: string): number {
  // The classes of Unicode take milliseconds to prepare, so they stand here and not at the top.
  if (/^[ -~]$/.test(character)) return 1;
  if (/[\p{Mn}\p{Me}\p{Cf}]/u.test(character)) return 0;
  // East Asian scripts, their punctuation and full-width forms, and emoji.
  const wide = /[\p{sc=Han}\p{sc=Hang}\p{sc=Hira}\p{sc=Kana}\p{EPres}\u3000-\u303e\uff01-\uff60]/u;
  return wide.test(character) ? 2 : 1;
}
