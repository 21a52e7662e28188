/** Checks of one host: each is a function from its facts to findings. */
import { BlockList, isIPv4 } from "node:net";
import type { NameValues } from "../../agent/core/model/index.ts";
import { canonicalAddress } from "../../agent/wire/index.ts";
import type { DoctorFacts, NicLook } from "./doctor-facts.ts";
import { doctorFinding, type FixStep, type OwnFinding, renderStep } from "./doctor-finding.ts";

/** File of kernel settings that survive a reboot. */
const SYSCTL_FILE = "/etc/sysctl.d/90-lb-cluster.conf";
/** From this value of arp_ignore on, the kernel answers no ARP request. */
const ARP_IGNORES_ALL = 8;
const STATUS_ADVICE =
  '"<Location /server-status> SetHandler server-status Require local </Location>" in httpd.conf, ' +
  "then: httpd -t";

type Check = (facts: DoctorFacts) => readonly OwnFinding[];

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

/** Finds everything that is wrong on one host. */
export function checkHost(facts: DoctorFacts): readonly OwnFinding[] {
  return CHECKS.flatMap((check) => check(facts));
}

/** Versions and settings that should be the same on both hosts. */
export function listSettings({ versions, nonlocalBind, nics }: DoctorFacts): NameValues {
  const here = Object.entries(versions).filter(([, version]) => version !== "");
  const sizes = nics.map(({ name, mtu }) => [`mtu of ${name}`, String(mtu)]);
  const bind = nonlocalBind === "" ? [] : [["net.ipv4.ip_nonlocal_bind", nonlocalBind]];
  return Object.fromEntries([...here, ...sizes, ...bind]);
}

function checkServers({ name: host, enabledServers }: DoctorFacts): readonly OwnFinding[] {
  return enabledServers.map((unit) =>
    doctorFinding("server-starts-itself", {
      host,
      text: `${unit} is enabled in systemd; only the cluster should start it`,
      // Without --now, because the server may be serving clients right now.
      steps: [{ words: ["systemctl", "disable", unit] }],
    }),
  );
}

function checkManagers({ name: host, enabledManagers }: DoctorFacts): readonly OwnFinding[] {
  return enabledManagers.map((unit) =>
    doctorFinding("other-manager", {
      host,
      text: `${unit} is enabled too, and may move addresses`,
      fix: `systemctl disable --now ${unit}`,
    }),
  );
}

function checkArp({ name: host, nics }: DoctorFacts): readonly OwnFinding[] {
  return nics
    .filter(({ switches }) => switches.arp_ignore >= ARP_IGNORES_ALL)
    .map((nic) =>
      doctorFinding("arp-silent", {
        host,
        text: `${nic.name}: arp_ignore is ${nic.switches.arp_ignore}: ARP requests are ignored`,
        steps: setSwitch("all", "arp_ignore", 1).concat(setSwitch(nic.name, "arp_ignore", 1)),
      }),
    );
}

/** Two interfaces in one network: the kernel answers and filters as if they were one. */
function checkNetworks({ name: host, nics }: DoctorFacts): readonly OwnFinding[] {
  return nics.flatMap((nic, index) => {
    const other = nics.slice(index + 1).find((each) => isInSameNetwork(nic, each));
    if (other === undefined) return [];
    const both = [nic, other];
    const shared = `${nic.name} and ${other.name} are on the same network`;
    const findings: OwnFinding[] = [];
    if (both.some(({ switches }) => switches.arp_ignore === 0)) {
      const text = `${shared}, and each answers for both`;
      const steps = [...setSwitch("all", "arp_ignore", 1), ...setSwitch("all", "arp_announce", 2)];
      findings.push(doctorFinding("two-in-one-network", { host, text, steps }));
    }
    if (both.some(({ switches }) => switches.rp_filter === 1)) {
      const text = `${shared}, and rp_filter is 1 (strict)`;
      const steps = both.flatMap(({ name }) => setSwitch(name, "rp_filter", 2));
      findings.push(doctorFinding("strict-return-path", { host, text, steps }));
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

function setSwitch(nic: string, name: string, value: number): FixStep[] {
  // With slashes, because the name of an interface may have dots.
  const setting = `net/ipv4/conf/${nic}/${name}`;
  return [
    { words: ["sysctl", "-w", `${setting}=${value}`] },
    { words: ["tee", "-a", SYSCTL_FILE], input: `${setting} = ${value}\n` },
  ];
}

function checkSelinux({ name: host, selinux, versions }: DoctorFacts): readonly OwnFinding[] {
  if (selinux === null) return [];
  const hasProxy = ["httpd", "apache2", "nginx"].some((name) => (versions[name] ?? "") !== "");
  const refused = selinux.refused.filter((name) =>
    /^(?:httpd|nginx|haproxy|node|lb-|arping|ip$)/.test(name),
  );
  const findings: OwnFinding[] = [];
  if (refused.length > 0) {
    const text = `SELinux denied access today to ${refused.join(", ")}`;
    const fix = "ausearch -m avc -ts today | audit2why";
    findings.push(doctorFinding("selinux-denials", { host, text, fix }));
  }
  if (selinux.mayProxy === false && hasProxy) {
    const text = "SELinux does not let httpd and nginx connect to other servers";
    const fix = "setsebool -P httpd_can_network_connect on";
    findings.push(doctorFinding("selinux-proxy", { host, text, fix }));
  }
  return findings;
}

function checkStatusPage({ name: host, pageStatus }: DoctorFacts): readonly OwnFinding[] {
  if (pageStatus === null || pageStatus === 200) return [];
  const text = `httpd answers ${pageStatus} to http://127.0.0.1/server-status`;
  return [doctorFinding("status-page", { host, text, fix: STATUS_ADVICE })];
}

function checkFirewall({ name: host, nics, port }: DoctorFacts): readonly OwnFinding[] {
  const closed = nics.flatMap(({ zone }) => (zone === null || zone.isOpen ? [] : [zone.name]));
  return [...new Set(closed)].map((zone) => {
    const ports = [port, port + 1].map((each) => `--add-port=${each}/udp`);
    const what = port === 5405 ? ["--add-service=lb-cluster"] : ports;
    return doctorFinding("firewall-closed", {
      host,
      text: `zone ${zone} of firewalld does not let UDP ${port} and ${port + 1} in`,
      // Opened both now and permanently, because a reload would drop other runtime-only rules.
      steps: [[], ["--permanent"]].map((when) => ({
        words: ["firewall-cmd", ...when, `--zone=${zone}`, ...what],
      })),
    });
  });
}

/**
 * Checks the interfaces that connect the nodes, which are those with one of `linkAddresses`. If
 * that list is empty, any interface may become a link, so all are checked.
 */
export function checkLinks(
  facts: DoctorFacts,
  linkAddresses: readonly string[],
): readonly OwnFinding[] {
  const wanted = new Set(linkAddresses.map(canonicalAddress));
  const isLink = ({ ip }: { readonly ip: string }): boolean =>
    wanted.size === 0 || wanted.has(canonicalAddress(ip));
  const nics = facts.nics
    .map((nic) => ({ ...nic, addresses: nic.addresses.filter(isLink) }))
    .filter(({ addresses }) => addresses.length > 0);
  return [checkFirewall, checkLeases].flatMap((check) => check({ ...facts, nics }));
}

/** Finds DHCP addresses, which may change. */
function checkLeases({ name: host, nics }: DoctorFacts): readonly OwnFinding[] {
  return nics.flatMap((nic) =>
    nic.addresses
      .filter(({ ip, isLeased }) => isLeased && isIPv4(ip))
      .map(({ ip, length }) => {
        const name = nic.connection?.name ?? "";
        const words = ["ipv4.method", "manual", "ipv4.addresses", `${ip}/${length}`];
        return doctorFinding("leased-address", {
          host,
          text: `${nic.name}: ${ip} is only leased (DHCP), and may change`,
          fix:
            name === ""
              ? "give the interface a fixed address"
              : renderStep({ words: ["nmcli", "connection", "modify", name, ...words] }),
        });
      }),
  );
}

function checkConnections({ name: host, nics }: DoctorFacts): readonly OwnFinding[] {
  return nics.flatMap(({ name, connection }) => {
    if (connection === null || connection.isAutomatic) return [];
    const words = ["connection", "modify", connection.name, "connection.autoconnect", "yes"];
    return doctorFinding("link-off-at-boot", {
      host,
      text: `${name}: NetworkManager does not bring it up when the host starts`,
      steps: [{ words: ["nmcli", ...words] }],
    });
  });
}

function checkOwnName({ name: host, hostsLines }: DoctorFacts): readonly OwnFinding[] {
  const line = hostsLines.find(({ names }) => names.includes(host.toLowerCase()));
  if (line === undefined || !/^127\.|^::1$/.test(line.ip)) return [];
  const text = `/etc/hosts gives the name ${host} the address ${line.ip}, which every host has`;
  const fix = `in /etc/hosts, give ${host} the address that the other host reaches`;
  return [doctorFinding("name-unclear", { host, text, fix })];
}

/** Finds a line of /etc/hosts that maps the other host's name to a wrong address. */
export function checkPeerName(
  { name: host, hostsLines }: Pick<DoctorFacts, "name" | "hostsLines">,
  peer: { readonly name: string; readonly addresses: readonly string[] },
): readonly OwnFinding[] {
  const line = hostsLines.find(({ names }) => names.includes(peer.name.toLowerCase()));
  if (line === undefined || peer.addresses.includes(line.ip)) return [];
  const text = `/etc/hosts gives the name ${peer.name} the address ${line.ip}`;
  const fix = `in /etc/hosts, give it ${peer.addresses.join(" or ")}`;
  return [doctorFinding("name-unclear", { host, text: `${text}, which it does not have`, fix })];
}

function checkTools({ name: host, versions }: DoctorFacts): readonly OwnFinding[] {
  return ["ip", "arping"]
    .filter((name) => versions[name] === "")
    .map((name) =>
      doctorFinding("tool-missing", {
        host,
        text: `${name} is not installed`,
        fix: `dnf install ${name === "ip" ? "iproute" : "iputils"}`,
      }),
    );
}

function checkWatchdog({ name: host, hasWatchdog }: DoctorFacts): readonly OwnFinding[] {
  if (hasWatchdog) return [];
  const fix = "modprobe softdog; lbctl stonith watchdog enable timeout=15";
  return [doctorFinding("no-watchdog", { host, text: "there is no watchdog", fix })];
}
