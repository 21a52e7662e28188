/** The /etc of a host that is made on this machine: its programs' files, none of its choices. */
import { execFileSync } from "node:child_process";
import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { rootCertificates } from "node:tls";
import { CHANGING_GROUP, READING_GROUP } from "../../proto/sockets.ts";
import { ordinaryUser } from "./ordinary-user.ts";

/** A name in a host's /etc/hosts. */
export interface NamedAddress {
  readonly name: string;
  readonly address: string;
}

/** Entries of the machine's /etc that no host gets. */
const LEFT_OUT = [
  // What starts at boot, and with which options.
  /^(systemd|init\.d|rc.?\.d|default|sysconfig|sysctl\.(d|conf))$/,
  // Clusters.
  /^(lb-cluster|corosync|pacemaker|cluster|keepalived)$/,
  // Servers and tools that tests run.
  /^(apache2|httpd|nginx|haproxy|frr|etcd|ssh|cockpit|ansible|ha_cluster_exporter\..*)$/,
  // Names, and how they are resolved.
  /^(hosts|hosts\.(allow|deny)|hostname|resolv\.conf|nsswitch\.conf|gai\.conf)$/,
  // The history of etckeeper.
  /^\.git$/,
];
/** Those of them that a new host has, empty. */
const EMPTY = ["systemd/system", "init.d", "default", "sysctl.d", "corosync", "ssh"];

/** Makes the folder `etc` for a host that knows these names. */
export function writeNames(etc: string, name: string, names: readonly NamedAddress[]): void {
  mkdirSync(etc);
  writeFileSync(join(etc, "resolv.conf"), ""); // No name server is reachable from a host.
  writeFileSync(join(etc, "hostname"), `${name}\n`);
  writeFileSync(join(etc, "hosts"), hostsFile(names));
}

/** Adds what a host needs to run the programs of this machine. */
export function addMachineEtc(etc: string): void {
  for (const folder of EMPTY) mkdirSync(join(etc, folder), { recursive: true });
  copyFromMachine(etc);
  shrinkTrustStore(join(etc, "ssl/certs"));
  writeFileSync(join(etc, "nsswitch.conf"), "passwd: files\ngroup: files\nhosts: files dns\n");
  writeFileSync(join(etc, "group"), groupFile());
}

function copyFromMachine(etc: string): void {
  const entries = readdirSync("/etc").filter((entry) => !LEFT_OUT.some((it) => it.test(entry)));
  // An ordinary user cannot read the machine's secrets, and cannot give files away.
  const copy =
    ordinaryUser() === undefined
      ? 'cp -a -t "$0" -- "$@"'
      : 'tar -c --ignore-failed-read -- "$@" | tar -x --no-same-owner -C "$0"';
  execFileSync("sh", ["-c", copy, etc, ...entries], { cwd: "/etc", stdio: "pipe" });
}

/**
 * No host reaches a public server, and HAProxy spends most of each start and check on parsing the
 * public authorities. One stays, because TLS clients refuse an empty bundle.
 */
function shrinkTrustStore(folder: string): void {
  // A link would lead to the machine's own store.
  const isOwn = (path: string) => lstatSync(path, { throwIfNoEntry: false })?.isDirectory();
  if (!isOwn(dirname(folder)) || !isOwn(folder)) return;
  rmSync(folder, { recursive: true });
  mkdirSync(folder);
  writeFileSync(join(folder, "ca-certificates.crt"), `${rootCertificates[0]}\n`);
}

function hostsFile(names: readonly NamedAddress[]): string {
  const lines = names.map(({ name, address }) => `${address} ${name}`);
  return ["127.0.0.1 localhost", "::1 localhost ip6-localhost", ...lines, ""].join("\n");
}

/**
 * The machine's groups without those that the agent gives its sockets to. Root keeps Pacemaker's,
 * which an old pair needs; an ordinary user's hosts have no group id but 0 to give a socket to.
 */
function groupFile(): string {
  const gone = ordinaryUser() === undefined ? [CHANGING_GROUP] : [CHANGING_GROUP, READING_GROUP];
  return readFileSync("/etc/group", "utf8").replace(
    new RegExp(`^(${gone.join("|")}):.*\n`, "gm"),
    "",
  );
}
