/** Checks of one host: each is a function from its facts to findings. */

import { BlockList, isIPv4 } from "node:net";
import {
  type Finding,
  type FixStep,
  type NameValues,
  UNCOMPARED_PROGRAM,
} from "../../agent/core/model/index.ts";
import { canonicalAddress, findBuiltInServer, SERVER_UNITS } from "../../base/index.ts";
import type { DoctorFacts, NicLook } from "./doctor-facts.ts";
import { doctorFinding, renderStep } from "./doctor-finding.ts";

/** Kernel settings for each boot. The last file wins, and sysctl.conf is read as 99-sysctl. */
const SYSCTL_FILE = "/etc/sysctl.d/99-z-lb-cluster.conf";
/** From this value of arp_ignore on, the kernel answers no ARP request. */
const ARP_IGNORES_ALL = 8;
const STATUS_ADVICE =
  "correct statusurl, or add the page as in " +
  "/usr/share/doc/lb-cluster/examples/httpd/serverstatus.conf";

type Check = (facts: DoctorFacts) => readonly Finding[];

/** All checks, the most urgent first. */
const CHECKS: readonly Check[] = [
  checkServers,
  checkManagers,
  checkArp,
  checkSelinux,
  checkStatusPage,
  checkNetworks,
  checkConnections,
  checkOwnName,
  checkTools,
  checkWatchdog,
];

export function checkHost(facts: DoctorFacts): readonly Finding[] {
  return CHECKS.flatMap((check) => check(facts));
}

/**
 * The facts that still matter once there is a cluster. Its nodes reach each other by address, so
 * Debian's loopback address for the host's name is harmless. So is a server that the cluster does
 * not run, if it runs beside the cluster's resources.
 */
export function inCluster(
  facts: DoctorFacts,
  agentTypes: readonly string[],
  isActive: (unit: string) => boolean,
): DoctorFacts {
  const isApart = (unit: string): boolean =>
    agentTypes.length > 0 &&
    !agentTypes.map(findBuiltInServer).includes(findBuiltInServer(unit)) &&
    isActive(unit);
  const enabledServers = facts.enabledServers.filter((unit) => !isApart(unit));
  return { ...facts, enabledServers, hostsLines: [] };
}

/** Versions and settings that should be the same on both hosts. */
export function listSettings({ versions, nonlocalBind, nics }: DoctorFacts): NameValues {
  const here = Object.entries(versions).filter(
    ([name, version]) => version !== "" && name !== UNCOMPARED_PROGRAM,
  );
  const sizes = nics.map(({ name, mtu }) => [`mtu of ${name}`, String(mtu)]);
  const bind = nonlocalBind === "" ? [] : [["net.ipv4.ip_nonlocal_bind", nonlocalBind]];
  return Object.fromEntries([...here, ...sizes, ...bind]);
}

function checkServers({ name: node, enabledServers, hasBootGap }: DoctorFacts): readonly Finding[] {
  return enabledServers.map((unit) =>
    doctorFinding("server-starts-itself", {
      node,
      text: `${unit} is enabled in systemd; only the cluster should start it`,
      // Without --now, because the server may be serving clients right now.
      ...(hasBootGap
        ? { fix: `systemctl enable lb-agent && systemctl disable ${unit}  # in a cluster` }
        : { steps: [{ words: ["systemctl", "disable", unit] }] }),
    }),
  );
}

function checkManagers({ name: node, enabledManagers }: DoctorFacts): readonly Finding[] {
  return enabledManagers.map((unit) =>
    doctorFinding("other-manager", {
      node,
      text: `${unit} is enabled too, and may move addresses`,
      fix: `systemctl disable --now ${unit}  # once it no longer serves clients`,
    }),
  );
}

function checkArp({ name: node, nics }: DoctorFacts): readonly Finding[] {
  return nics
    .filter(({ switches }) => switches.arp_ignore >= ARP_IGNORES_ALL)
    .map((nic) =>
      doctorFinding("arp-silent", {
        node,
        text: `${nic.name}: arp_ignore is ${nic.switches.arp_ignore}: ARP requests are ignored`,
        steps: setSwitch("all", "arp_ignore", 1).concat(setSwitch(nic.name, "arp_ignore", 1)),
      }),
    );
}

/** Two interfaces in one network: the kernel answers and filters as if they were one. */
function checkNetworks({ name: node, nics }: DoctorFacts): readonly Finding[] {
  return nics.flatMap((nic, index) => {
    const other = nics.slice(index + 1).find((each) => isInSameNetwork(nic, each));
    if (other === undefined) return [];
    const both = [nic, other];
    const shared = `${nic.name} and ${other.name} are on the same network`;
    const findings: Finding[] = [];
    if (both.some(({ switches }) => switches.arp_ignore === 0)) {
      const text = `${shared}, and each answers for both`;
      const steps = [...setSwitch("all", "arp_ignore", 1), ...setSwitch("all", "arp_announce", 2)];
      findings.push(doctorFinding("two-in-one-network", { node, text, steps }));
    }
    if (both.some(({ switches }) => switches.rp_filter === 1)) {
      const text = `${shared}, and rp_filter is 1 (strict)`;
      const steps = both.flatMap(({ name }) => setSwitch(name, "rp_filter", 2));
      findings.push(doctorFinding("strict-return-path", { node, text, steps }));
    }
    return findings;
  });
}

function isInSameNetwork(one: NicLook, other: NicLook): boolean {
  return one.addresses.some(({ ip, length }) => {
    if (!isIPv4(ip)) return false;
    const network = new BlockList();
    network.addSubnet(ip, length, "ipv4");
    return other.addresses.some((each) => isIPv4(each.ip) && network.check(each.ip, "ipv4"));
  });
}

/** Sets a switch of IPv4 now and for every later boot. */
export function setSwitch(nic: string, name: string, value: number): FixStep[] {
  // With slashes, because the name of an interface may have dots.
  const setting = `net/ipv4/conf/${nic}/${name}`;
  return [
    { words: ["sysctl", "-w", `${setting}=${value}`] },
    { words: ["tee", "-a", SYSCTL_FILE], input: `${setting} = ${value}\n` },
  ];
}

function checkSelinux({ name: node, selinux, versions }: DoctorFacts): readonly Finding[] {
  if (selinux === null) return [];
  const hasProxy = SERVER_UNITS.some(
    (name) => findBuiltInServer(name)?.policyModule === "httpd" && versions[name],
  );
  const refused = selinux.refused.filter(
    (name) =>
      SERVER_UNITS.some((unit) => name.startsWith(unit)) || /^(?:node|lb-|arping|ip$)/.test(name),
  );
  const findings: Finding[] = [];
  if (refused.length > 0) {
    const text = `SELinux denied access today to ${refused.join(", ")}`;
    const fix = "ausearch -m avc -ts today | audit2why";
    findings.push(doctorFinding("selinux-denials", { node, text, fix }));
  }
  if (selinux.mayProxy === false && hasProxy) {
    const text = "SELinux does not let httpd and nginx connect to other servers";
    const fix = "setsebool -P httpd_can_network_connect on";
    findings.push(doctorFinding("selinux-proxy", { node, text, fix }));
  }
  for (const name of selinux.unconfined) {
    const text = `${name} is not confined by SELinux, because systemd did not start it`;
    const fix = "lbctl resource use-units";
    findings.push(doctorFinding("selinux-unconfined", { node, text, fix }));
  }
  if (selinux.lacksModule) {
    const text = "the SELinux module of lb-cluster is not in the policy";
    const fix = "/usr/lib/lb-cluster/selinux-module install";
    findings.push(doctorFinding("selinux-module", { node, text, fix }));
  }
  return findings;
}

function checkStatusPage({ name: node, pages }: DoctorFacts): readonly Finding[] {
  return pages
    .filter(({ status }) => status !== 200)
    .map(({ url, status }) =>
      doctorFinding("status-page", {
        node,
        text: `httpd answers ${status} to ${url}`,
        fix: STATUS_ADVICE,
      }),
    );
}

/**
 * The interfaces that connect the nodes, each with only its addresses among `linkAddresses`. If
 * that list is empty, any interface may become a link.
 */
export function listLinkNics(
  { nics }: DoctorFacts,
  linkAddresses: readonly string[],
): readonly NicLook[] {
  const wanted = new Set(linkAddresses.map(canonicalAddress));
  const isLink = ({ ip }: { readonly ip: string }): boolean =>
    wanted.size === 0 || wanted.has(canonicalAddress(ip));
  return nics
    .map((nic) => ({ ...nic, addresses: nic.addresses.filter(isLink) }))
    .filter(({ addresses }) => addresses.length > 0);
}

/** Finds leased addresses on links. A profile that was made static keeps its last lease a while. */
export function checkLeases(node: string, links: readonly NicLook[]): readonly Finding[] {
  return links.flatMap(({ name, addresses, connection }) =>
    addresses
      .filter(({ ip, isLeased }) => isLeased && isIPv4(ip) && connection?.lease !== null)
      .map(({ ip, length }) => {
        const text = `${name}: ${ip} comes from DHCP, and may change`;
        const words = [
          ...["connection", "modify", connection?.name ?? "", "ipv4.method", "manual"],
          ...[
            "+ipv4.addresses",
            `${ip}/${length}`,
            ...Object.entries(connection?.lease ?? {}).flat(),
          ],
        ];
        const fix =
          connection === null
            ? "give the interface a fixed address"
            : `${renderStep({ words: ["nmcli", ...words] })}  # and take it out of the DHCP pool`;
        return doctorFinding("leased-address", { node, text, fix });
      }),
  );
}

function checkConnections({ name: node, nics }: DoctorFacts): readonly Finding[] {
  return nics.flatMap(({ name, connection }) => {
    if (connection === null || connection.isAutomatic) return [];
    const words = ["connection", "modify", connection.name, "connection.autoconnect", "yes"];
    return doctorFinding("link-off-at-boot", {
      node,
      text: `${name}: NetworkManager does not bring it up when the host starts`,
      steps: [{ words: ["nmcli", ...words] }],
    });
  });
}

function checkOwnName({ name: node, hostsLines }: DoctorFacts): readonly Finding[] {
  const line = hostsLines.find(({ names }) => names.includes(node.toLowerCase()));
  if (line === undefined || !/^127\.|^::1$/.test(line.ip)) return [];
  const text = `/etc/hosts gives the name ${node} the address ${line.ip}, a loopback address`;
  const fix = `in /etc/hosts, give ${node} the address that the other host reaches`;
  return [doctorFinding("name-unclear", { node, text, fix })];
}

/** Finds a line of /etc/hosts that maps the other host's name to a wrong address. */
export function checkPeerName(
  { name: node, hostsLines }: Pick<DoctorFacts, "name" | "hostsLines">,
  peer: { readonly name: string; readonly addresses: readonly string[] },
): readonly Finding[] {
  const line = hostsLines.find(({ names }) => names.includes(peer.name.toLowerCase()));
  if (line === undefined || peer.addresses.includes(line.ip)) return [];
  const text = `/etc/hosts gives the name ${peer.name} the address ${line.ip}`;
  const fix = `in /etc/hosts, give it ${peer.addresses.join(" or ")}`;
  return [doctorFinding("name-unclear", { node, text: `${text}, which it does not have`, fix })];
}

function checkTools({ name: node, versions, isDebian }: DoctorFacts): readonly Finding[] {
  const fixes = isDebian
    ? {
        ip: "apt-get install iproute2",
        arping: "apt-get install iputils-arping",
        nft: "apt-get install nftables",
      }
    : { ip: "dnf install iproute", arping: "dnf install iputils", nft: "dnf install nftables" };
  return Object.entries(fixes)
    .filter(([name]) => versions[name] === "")
    .map(([name, fix]) =>
      doctorFinding("tool-missing", { node, text: `${name} is not installed`, fix }),
    );
}

function checkWatchdog({ name: node, hasWatchdog }: DoctorFacts): readonly Finding[] {
  if (hasWatchdog) return [];
  // Enabling it changes cluster.yaml, which has to be the same on both hosts.
  const fix =
    "modprobe softdog && echo softdog >/etc/modules-load.d/softdog.conf  " +
    "# then, on both hosts: lbctl stonith watchdog enable timeout=15; " +
    "with watchdogs, a takeover takes about half a minute: see docs/recipes/watchdogs.md";
  return [doctorFinding("no-watchdog", { node, text: "there is no watchdog", fix })];
}
