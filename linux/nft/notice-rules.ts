/** The table that records the peer's notices that it holds an address, and its reader. */
import { renderLoad } from "./run-nft.ts";

/** Time for which the set remembers a notice. */
const REMEMBERED_MS = 1000;
const HEARD = /"([^"]+)" \. ([\d.]+)(?: timeout \w+)? expires (?:(\d+)s)?(?:(\d+)ms)?/g;

/**
 * A shell runs nft, because a fork would hold up the caller. A reload of the firewall may have
 * removed the table, so it is loaded whenever it cannot be read. It goes when the caller does.
 */
const SCRIPT = `table=$1 rules=$2 loaded=
unload() { [ -z "$loaded" ] || nft delete table $table 2>/dev/null; loaded=; }
trap 'unload; exit' PIPE TERM
while read -r word; do
  if [ "$word" = stop ]; then unload; continue; fi
  loaded=1
  nft list set $table heard 2>/dev/null ||
    { said=$(nft "$rules" 2>&1) || echo "problem" \${said:-nft failed}; }
  echo end
done
unload`;

/** The rules only look: every packet goes on as it would without them. */
const LINES = [
  "set heard { type ifname . ipv4_addr; flags dynamic,timeout; size 8192;",
  `timeout ${REMEMBERED_MS}ms; }`,
  "chain hear { type filter hook input priority -300; policy accept;",
  "arp daddr ip 240.0.0.0/4 update @heard { iifname . arp daddr ip }",
  "}",
];

/**
 * The command of a long-lived reader for the cluster on this port. It answers the line `list` with
 * the set or `problem TEXT`, and then `end`. The line `stop` removes the table.
 */
export function noticeReaderCommand(port: number): readonly string[] {
  const table = `arp lb_owners_${port}`;
  return [
    "/bin/sh",
    "-c",
    SCRIPT,
    "lb-notices",
    table,
    renderLoad({ table, lines: LINES }).join("\n"),
  ];
}

/** The ages in milliseconds of the elements that `nft list set` shows, by interface and address. */
export function parseHeard(text: string): ReadonlyMap<string, number> {
  return new Map(
    [...text.matchAll(HEARD)].map(([, nic, address, seconds = "0", ms = "0"]) => [
      `${nic} ${address}`,
      Math.max(0, REMEMBERED_MS - 1000 * Number(seconds) - Number(ms)),
    ]),
  );
}
