/** The settings of keepalived that are left out, each with what replaces it. */
import { type ImportLines, NO_EQUIVALENT } from "./old-cluster.ts";
import type { Statement } from "./parse-keepalived.ts";

/** The first row whose pattern fits the keyword counts. */
const REASONS: readonly (readonly [keywords: RegExp, reason: string])[] = [
  [/^smtp_/, "mail is sent by an alert, with its own settings"],
  [/^notify|notify_fifo/, 'has no such event; see "lbctl alert create path=FILE"'],
  [/^virtual_rules$|^static_/, "put them into the network configuration of both hosts"],
  [/vmac|ipvlan/, "the address uses the host's own MAC address, and announces each move"],
  [/^virtual_server|^lvs_/, "lb-cluster has no IPVS; balance with HAProxy, nginx or httpd"],
  [/^authentication$/, "the cluster's key protects all packets"],
  [/^advert_int$/, 'the token timeout replaces it: "lbctl cluster setup --profile"'],
  [/track_file$/, 'to move the address away use "lbctl node standby"'],
  [/garp_lower|garp_extra|_prio/, "the holder announces its addresses again after a split"],
  [/garp_|gna_/, "see the parameters arp_count and arp_interval of IPaddr2"],
  [/^dont_track_primary$/, "the link of an address is always watched"],
  [/router_id$|version$|^vrrp_|^mcast_|^debug$|^accept$/, "only concerns keepalived and VRRP"],
  [/^include$/, "no file matches"],
];

/** Reports each statement of the block that is not one of `known`. */
export function dropOthers(lines: ImportLines, block: Statement, known: readonly string[]): void {
  for (const { keyword, values, line } of block.children) {
    if (known.includes(keyword)) continue;
    const reason = REASONS.find(([keywords]) => keywords.test(keyword))?.[1] ?? NO_EQUIVALENT;
    // A value may be a password, and so may the arguments of a script.
    const value = /pass|auth|key/.test(keyword) ? "" : (values[0]?.split(" ")[0] ?? "");
    lines.drop(`${block.values[0] ?? ""} ${keyword} ${value}`.trim(), reason, line);
  }
}
