import { readText } from "../host-checks/index.ts";

const QUOTED = String.raw`'[^']*'|"(?:\\[\s\S]|[^"\\])*"`;
/** An assignment: its name, quoted parts with blanks between them, and an unquoted rest. */
const ASSIGNMENT = new RegExp(
  String.raw`^[ \t]*([A-Za-z_]\w*)[ \t]*=((?:[ \t]*(?:${QUOTED}))*)[ \t]*((?:\\[\s\S]|[^\\\n])*)$`,
  "gm",
);
const COMMENTS = /^[ \t]*[#;](?:\\\n|.)*$/gm;

/**
 * The variables of a file as systemd reads it (systemd.exec(5), EnvironmentFile=), not as a shell
 * would: quotes count only at the beginning of a value, and `$` is not expanded.
 */
export function parseEnvironmentFile(text: string): Record<string, string> {
  const variables: Record<string, string> = {};
  const lines = text.replaceAll("\r\n", "\n").replace(COMMENTS, "");
  for (const [, name = "", quoted = "", rest = ""] of lines.matchAll(ASSIGNMENT)) {
    const parts = quoted.match(new RegExp(QUOTED, "g")) ?? [];
    variables[name] = parts.map(unquote).join("") + unescapeRest(rest);
  }
  return variables;
}

/** The same for a file on disk; a missing file has no variables. */
export function readEnvironmentFile(path: string): Record<string, string> {
  return parseEnvironmentFile(readText(path));
}

/** In double quotes a backslash stands for itself before most characters. */
function unquote(part: string): string {
  const inner = part.slice(1, -1);
  if (part.startsWith("'")) return inner;
  return inner.replace(/\\([\s\S])/g, (both, next: string) =>
    next === "\n" ? "" : '"\\`$'.includes(next) ? next : both,
  );
}

function unescapeRest(rest: string): string {
  // Trailing blanks are dropped unless they are escaped.
  const [kept = ""] = /^(?:\\[\s\S]|[^\\])*?(?=[ \t]*$)/.exec(rest) ?? [];
  return kept.replace(/\\([\s\S])/g, (_, next: string) => (next === "\n" ? "" : next));
}
