/** Checks of one host: each is a function from its facts to findings. */
import { BlockList, isIPv4 } from "node:net";
import type { NameValues } from "../../agent/core/model/index.ts";
import { canonicalAddress } from "../../agent/wire/index.ts";
import type { DoctorFacts, NicLook } from "./doctor-facts.ts";
import { doctorFinding, type FixStep, type OwnFinding, renderStep } from "./doctor-finding.ts";

/** Settings that survive a restart of the host. */
const SYSCTL_FILE = "/etc/sysctl.d/90-lb-cluster.conf";
/** The kernel answers no ARP question from this value on. */
const ARP_IGNORES_ALL = 8;
const STATUS_ADVICE =
  '"<Location /server-status> SetHandler server-status Require local </Location>" in httpd.conf, ' +
  "then: httpd -t";

type Check = (facts: DoctorFacts) => readonly OwnFinding[];

/** All of them, the most urgent first. */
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

/** Finds all that is wrong on one host. */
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
      // Without --now: it may serve clients at this moment.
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
    const names = both.map(({ name }) => name);
    const isMixed = both.some(({ switches }) => switches.arp_ignore === 0);
    const isStrict = both.some(({ switches }) => switches.rp_filter === 1);
    const mixed = `${names.join(" and ")} are on the same network, and each answers for both`;
    const strict = `${names.join(" and ")} are on the same network, and rp_filter is 1 (strict)`;
    const announce = setSwitch("all", "arp_announce", 2);
    return [
      ...(isMixed
        ? [
            doctorFinding("two-in-one-network", {
              host,
              text: mixed,
              steps: [...setSwitch("all", "arp_ignore", 1), ...announce],
            }),
          ]
        : []),
      ...(isStrict
        ? [
            doctorFinding("strict-return-path", {
              host,
              text: strict,
              steps: names.flatMap((name) => setSwitch(name, "rp_filter", 2)),
            }),
          ]
        : []),
    ];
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
  return [
    ...(refused.length === 0
      ? []
      : [
          doctorFinding("selinux-denials", {
            host,
            text: `SELinux denied access today to ${refused.join(", ")}`,
            fix: "ausearch -m avc -ts today | audit2why",
          }),
        ]),
    ...(selinux.mayProxy === false && hasProxy
      ? [
          doctorFinding("selinux-proxy", {
            host,
            text: "SELinux does not let httpd and nginx connect to other servers",
            fix: "setsebool -P httpd_can_network_connect on",
          }),
        ]
      : []),
  ];
}

function checkStatusPage({ name: host, pageStatus }: DoctorFacts): readonly OwnFinding[] {
  if (pageStatus === null || pageStatus === 200) return [];
  const text = `httpd answers ${pageStatus} to http://127.0.0.1/server-status`;
  return [doctorFinding("status-page", { host, text, fix: STATUS_ADVICE })];
}

function checkFirewall({ name: host, nics, port }: DoctorFacts): readonly OwnFinding[] {
  const closed = nics.flatMap(({ zone }) => (zone === null || zone.isOpen ? [] : [zone.name]));
  return [...new Set(closed)].map((zone) => {
    const what = port === 5405 ? ["--add-service=lb-cluster"] : openPorts(port);
    return doctorFinding("firewall-closed", {
      host,
      text: `zone ${zone} of firewalld does not let UDP ${port} and ${port + 1} in`,
      // Both now and after a restart; a reload would drop rules that are only in force now.
      steps: [[], ["--permanent"]].map((when) => ({
        words: ["firewall-cmd", ...when, `--zone=${zone}`, ...what],
      })),
    });
  });
}

function openPorts(port: number): readonly string[] {
  return [port, port + 1].map((each) => `--add-port=${each}/udp`);
}

/**
 * Checks the interfaces that connect the nodes, which have one of these addresses. Without an
 * address each interface may become one. The addresses that the cluster holds, and other networks,
 * are none of them.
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

/** Finds addresses that may change. */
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

/** Finds a line of the hosts file that gives the other host's name to another address. */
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
