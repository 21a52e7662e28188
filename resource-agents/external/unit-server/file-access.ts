/**
 * A guess at who gets a file from a server whose configuration is not parsed. Each line that looks
 * like a login or an access rule counts for all its files, so the guess can only stop a command.
 */
import type { FileView, SiteAccess } from "../../server-process/file-access.ts";

/** The start of such a line in the files of Caddy, lighttpd, Traefik and OpenResty. */
const RULE = new RegExp(
  String.raw`^[\s"'-]*((?:basic|forward|digest)_?auth|auth(?:orize|_basic|_request|\.require)|` +
    String.raw`url\.access-deny|ip(?:allow|white)list|deny|abort|hide|` +
    String.raw`(?:respond|error)(?=\s.*\b40[134]\b))\b`,
  "i",
);

export function guessUnitAccess(
  { files, roots }: Readonly<Record<"files" | "roots", readonly string[]>>,
  view: FileView,
): readonly SiteAccess[] {
  const counts = new Map<string, number>();
  // The rest of a line is left out, so that a new password is not a rule that goes.
  const conditions = files
    .flatMap((path) => view.readText(path).split("\n"))
    .flatMap((line) => RULE.exec(line)?.[1]?.toLowerCase() ?? [])
    .map((word) => {
      counts.set(word, (counts.get(word) ?? 0) + 1);
      return `${word} ${counts.get(word)}`;
    });
  const ways = [{ keepsOut: "nobody", conditions }] as const;
  return [{ key: JSON.stringify(conditions), roots, listWays: () => ways }];
}
