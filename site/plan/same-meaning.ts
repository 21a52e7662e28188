/** Texts that differ between two hosts, and mean the same. */

/** Files that a server reads, in which `#` begins no comment. */
const OTHER_SYNTAX = /\.(?:html?|http|css|[cm]?js|json|lua|php|xml|svg)$/;

/**
 * A file of the configuration without its comments and empty lines, where programs write dates. In
 * doubt the text stays. Null for a file that has no comments of this kind.
 */
export function withoutComments(path: string, text: string): string | null {
  if (OTHER_SYNTAX.test(path) || text === "" || text.includes("\ufffd")) return null;
  let quote = "";
  const lines = text.split("\n").flatMap((line) => {
    const wasQuoted = quote !== "";
    for (let at = 0; at < line.length; at++) {
      const [char, isWordStart] = [line.charAt(at), at === 0 || /[\s(=]/.test(line.charAt(at - 1))];
      if (char === "\\") at += 1;
      else if (quote !== "") quote = char === quote ? "" : quote;
      else if (isWordStart && (char === '"' || char === "'")) quote = char;
      else if (isWordStart && char === "#") {
        const code = line.slice(0, at).trimEnd();
        // httpd has no comments after a directive, and continues one that ends with a backslash.
        const isComment = code === "" || ";{}".includes(code.slice(-1)) || path.endsWith(".cfg");
        return isComment && !line.trimEnd().endsWith("\\") ? code || [] : line;
      }
    }
    return wasQuoted || line.trim() !== "" ? line : [];
  });
  return lines.join("\n");
}

/** Returns a function that removes the names and addresses of the hosts from a text. */
export function openNameRemover(hostNames: readonly string[]): (text: string) => string {
  const words = hostNames.toSorted((a, b) => b.length - a.length);
  const escaped = words.map((word) => word.replace(/\W/g, "\\$&"));
  const names = new RegExp(`\\b(?:${escaped.join("|")})\\b`, "g");
  return (text) => text.replace(names, "");
}
