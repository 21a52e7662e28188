/** Texts that differ between two hosts, and mean the same. */

/** Files that a server reads, in which `#` begins no comment. */
const OTHER_SYNTAX = /\.(?:html?|http|css|[cm]?js|json|lua|php|xml|svg)$/;
/** An escaped character, a quote or a hash. */
const MARK = /\\.|["'#]/;
const MARKS = new RegExp(MARK, "g");
/** Larger files are not searched for comments. A generated list may be long. */
export const COMMENTED_BYTES_MAX = 8 * 2 ** 20;

/**
 * A file of the configuration without its comments and empty lines, where programs write dates. In
 * doubt the text stays. Null for a file that has no comments of this kind.
 */
export function withoutComments(path: string, text: string): string | null {
  if (OTHER_SYNTAX.test(path) || text === "") return null;
  const kept: string[] = [];
  let [quote, isContinued] = ["", false];
  for (const line of text.split("\n")) {
    const wasInside = quote !== "" || isContinued;
    const read = readLine(line, quote);
    quote = read.quote;
    // httpd joins a line that ends with a backslash to the next one, before it looks for comments.
    const isJoined: boolean = isContinued;
    isContinued = line.trimEnd().endsWith("\\");
    // httpd has no comments after a directive.
    const mayEnd = read.code === "" || ";{}".includes(read.code.slice(-1)) || path.endsWith(".cfg");
    const code = read.hasHash && mayEnd && !isJoined && !isContinued ? read.code : line;
    if (wasInside || code.trim() !== "") kept.push(code);
  }
  const bare = kept.join("\n");
  // Bytes that are not UTF-8 all look the same here.
  return bare.includes("\ufffd") ? null : bare;
}

/** The part before the first `#` that begins a word outside of quotes, and the open quote. */
function readLine(line: string, opened: string) {
  let quote = opened;
  for (const { 0: mark, index } of MARK.test(line) ? line.matchAll(MARKS) : []) {
    const isWordStart = index === 0 || /[\s(=]/.test(line.charAt(index - 1));
    if (quote !== "") quote = mark === quote ? "" : quote;
    else if (isWordStart && (mark === '"' || mark === "'")) quote = mark;
    else if (isWordStart && mark === "#")
      return { code: line.slice(0, index).trimEnd(), hasHash: true, quote };
  }
  return { code: line, hasHash: false, quote };
}

/** Returns a function that removes the names and addresses of the hosts from a text. */
export function openNameRemover(hostNames: readonly string[]): (text: string) => string {
  const words = hostNames.toSorted((a, b) => b.length - a.length);
  const escaped = words.map((word) => word.replace(/\W/g, "\\$&"));
  const names = new RegExp(`\\b(?:${escaped.join("|")})\\b`, "g");
  return (text) => text.replace(names, "");
}
