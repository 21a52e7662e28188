/** Finds ports for clients that are more open than the operator's rules intend. */
import type { Finding } from "../../agent/core/model/index.ts";
import { commandLine } from "../command-line.ts";
import { isSubset } from "../firewall/address-sets.ts";
import type { HostFirewall } from "../firewall/host-firewall.ts";
import { admit, packetFor } from "../firewall/packet-filter.ts";
import { type FirewalldConfig, filterOf } from "../firewall/read-firewalld.ts";
import { findGaps, listRules, namePorts, type Place } from "../firewall/site-access.ts";
import { type AccessReport, doctorFinding } from "./doctor-finding.ts";

/** An entry that `init`, `join` or a restore has added to a zone of firewalld. */
export interface OpenedPort {
  readonly zone: string;
  readonly kind: "service" | "port";
  readonly value: string;
  /** The port that it opens, such as `80/tcp`. */
  readonly need: string;
  /** True if the command had looked at the operator's rules before it opened the port. */
  readonly wasChecked: boolean;
}

type HostAccess = Pick<AccessReport, "name" | "access">;

/** Reports each entry without which some clients would still get in, and others would not. */
export function checkOpenedPorts(
  node: string,
  { firewall, places }: { readonly firewall: HostFirewall; readonly places: readonly Place[] },
  opened: readonly OpenedPort[],
): readonly Finding[] {
  return opened.flatMap((entry) => {
    const { zone, kind, value, need, wasChecked } = entry;
    const found = firewall.firewalld.flatMap((config) =>
      places.flatMap(({ nic, ip, clients }) => {
        const judge = (one: FirewalldConfig) =>
          admit([filterOf(one, nic)], packetFor(need, nic, ip), clients, firewall.banned);
        const [is, was] = [judge(config), judge(withoutEntry(config, entry))];
        if (isSubset(is.surely, was.surely) || was.possibly.length === 0) return [];
        return [{ config, rules: was.rules.filter(({ action }) => action.kind === "accept") }];
      }),
    );
    const rules = found.flatMap((one) => one.rules);
    // A rule for all ports, such as a trusted network, is usual beside a public site too.
    const named = rules.find(({ namesPort }) => namesPort);
    const rule = named ?? (wasChecked ? undefined : rules[0]);
    if (rule === undefined) return [];
    const text =
      `lbctl has opened ${value} to everybody in zone ${zone} of firewalld, beside a rule that ` +
      `admits only some clients (${rule.text})`;
    const fix = [...new Set(found.map(({ config }) => config.when))]
      .map((when) =>
        commandLine(["firewall-cmd", ...when, `--zone=${zone}`, `--remove-${kind}=${value}`]),
      )
      .join("; ");
    const code = named === undefined ? "port-opened-beside-rule" : "port-opened-to-all";
    return [doctorFinding(code, { node, text, fix })];
  });
}

/** One finding for each host that admits clients whom the other one keeps out. */
export function compareAccess(one: HostAccess, other: HostAccess): readonly Finding[] {
  const compare = (strict: HostAccess, wide: HostAccess): readonly Finding[] => {
    const gaps = strict.access && wide.access ? findGaps(strict.access, wide.access) : [];
    const limits = gaps.map(({ limit }) => limit);
    if (limits.length === 0) return [];
    const [ports, rules] = [namePorts(limits), listRules(limits).join("; ")];
    const text = `${wide.name} admits clients to ${ports} that ${strict.name} keeps out`;
    const fix = `give both hosts the same rules; ${strict.name} has: ${rules}`;
    return [doctorFinding("firewalls-differ", { text, fix })];
  };
  return [...compare(one, other), ...compare(other, one)];
}

function withoutEntry(config: FirewalldConfig, { zone, kind, value }: OpenedPort): FirewalldConfig {
  const zones = config.zones.map((one) => {
    const words = (key: string) =>
      one.words(key).filter((word) => key !== `${kind}s` || word !== value);
    return one.name === zone ? { ...one, words } : one;
  });
  const zoneOfNic = (nic: string) => zones.find(({ name }) => name === config.zoneOfNic(nic)?.name);
  return { ...config, zones, zoneOfNic };
}
