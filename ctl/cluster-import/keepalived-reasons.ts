/** The settings of keepalived that are left out, each with what replaces it. */
import { type ImportLines, NO_EQUIVALENT } from "./old-cluster.ts";
import type { Statement } from "./parse-keepalived.ts";

/** The first row whose pattern fits the keyword counts. */
const REASONS: readonly (readonly [keywords: RegExp, reason: string])[] = [
  [/^notification_email|^smtp_/, 'use "lbctl alert create path=mail"'],
  [/^notify/, 'is not run; use "lbctl alert create path=FILE", or a resource beside the address'],
  [/^virtual_routes$/, "create an ocf:heartbeat:Route for each, in a group with the address"],
  [/^virtual_rules$|^static_/, "put them into the network configuration of both hosts"],
  [/vmac|ipvlan/, "the address uses the host's own MAC address, and announces each move"],
  [/^virtual_server|^lvs_/, "lb-cluster has no IPVS; balance with HAProxy, nginx or httpd"],
  [/^authentication$/, "the cluster's key protects all packets"],
  [/^advert_int$/, 'the token timeout replaces it: "lbctl cluster setup --profile"'],
  [/^track_interface$/, "the address's own link is watched; for others use ocf:pacemaker:ping"],
  [/track_file$/, 'to move the address away use "lbctl node standby"'],
  [/garp_|gna_/, "see the parameters arp_count and arp_interval of IPaddr2"],
  [/^preempt_delay$/, "the address goes back as soon as its server runs there"],
  [/^(interval|timeout|rise|fall|weight|init_fail)$/, "the cluster watches the server itself"],
  [/router_id$|version$|^vrrp_|script_|^user$|^mcast_/, "only concerns keepalived and VRRP"],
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
