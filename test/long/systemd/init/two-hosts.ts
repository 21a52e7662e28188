/** Two hosts with the package and their distribution's servers, and what the cases do with them. */
import assert from "node:assert/strict";
import { monotonicMs } from "../../../lab/clock.ts";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { withoutProgress } from "../../../lab/progress-lines.ts";
import type { RunResult } from "../../../lab/run-command.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import { NAMES } from "../two-machines.ts";
import { EL_MAIN_FILES, write } from "./balancers.ts";

export const [{ address: FIRST }, { address: SECOND }] = NAMES;
export const INIT = `lbctl init ${VIRTUAL_IP} --peer ${SECOND} --yes`;
export const READY = "Serving on ip1. ip2 is ready.";

export interface Hosts {
  readonly ip1: Machine;
  readonly ip2: Machine;
  readonly both: readonly Machine[];
  readonly isEl: boolean;
  readonly say: (line: string) => void;
}

/** The lab's own files for servers, and its names, would hide those of the distribution. */
export const OF_THE_LAB = ["httpd", "nginx", "haproxy", "hosts"];
const DEBIAN = `printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$(hostname)" >/etc/hosts
  export DEBIAN_FRONTEND=noninteractive
  apt-get -qq -o Dpkg::Use-Pty=0 install "$(ls -v /packages/lb-cluster_*.deb | head -n 1)" \\
    $(ls /packages/lb-cluster-node_*.deb 2>/dev/null)`;
const EL = `echo '127.0.0.1 localhost' >/etc/hosts
  rm -rf /etc/nginx /etc/haproxy
  nmcli connection add type ethernet con-name eth0 ifname eth0 ipv6.method link-local \\
    ipv4.method manual ipv4.addresses "$(cat /etc/lab-address)" ipv4.gateway 192.168.33.1
  nmcli connection up eth0
  dnf module enable -qy nodejs:24
  dnf install -qy httpd nginx haproxy /packages/lb-cluster-[0-9]*.rpm`;
/** What the cases change, and a listing of all that `destroy` has to leave as it was. */
const KEPT = "etc/apache2 etc/httpd etc/nginx etc/haproxy etc/ssl etc/firewalld srv";
const LIVED_IN = "var/log/shop etc/lb-cluster/*.pem";
const LISTING = `find /etc -printf '%p %y %m %u %l\\n' -type f -exec md5sum {} + | sort
  systemctl list-unit-files --state=enabled --no-legend
  systemctl is-active apache2 httpd nginx haproxy
  firewall-cmd --list-all 2>/dev/null; ip -4 -o address | cut -d' ' -f2-7`;

export async function install({ both, isEl }: Hosts): Promise<void> {
  const prepare = async (machine: Machine): Promise<void> => {
    await machine.run(["systemctl", "is-system-running", "--wait"]);
    await machine.must(["sh", "-ec", isEl ? EL : DEBIAN]);
    for (const [path, text] of isEl ? Object.entries(EL_MAIN_FILES) : []) {
      await write(machine, path, text);
    }
    await machine.must(["sh", "-c", `cd / && tar -cf /root/new.tar $(ls -d ${KEPT} 2>/dev/null)`]);
  };
  await Promise.all(both.map(prepare));
}

/** Makes both hosts new again, after a case that has passed or not. */
export async function reset({ both }: Pick<Hosts, "both">): Promise<void> {
  const line = `lbctl cluster destroy --yes; nft delete table inet lab
    systemctl disable --now apache2; systemctl disable --now httpd
    systemctl disable --now nginx haproxy; systemctl reset-failed
    cd / && rm -rf ${KEPT} ${LIVED_IN} var/lib/lb-cluster/* && tar -xf /root/new.tar
    firewall-cmd --reload`;
  await Promise.all(both.map((machine) => machine.run(["sh", "-c", line])));
}

/** Types a line, and shows what it says without the secret. */
export async function type({ say }: Hosts, machine: Machine, line: string, input = "") {
  const beganAt = monotonicMs();
  const result: RunResult = await machine.run(["bash", "-c", line], { input });
  const said = `${result.stdout}${withoutProgress(result.stderr)}`.trimEnd();
  say(`[${machine.name}]# ${line}\n${said.replace(/^lbc\d:\S+$/m, "lbc2:...")}`.trimEnd());
  return { status: result.status, said, tookMs: Math.round(monotonicMs() - beganAt) };
}

export async function must(hosts: Hosts, machine: Machine, line: string, input = "") {
  const typed = await type(hosts, machine, line, input);
  assert.equal(typed.status, 0, `${machine.name}: ${line}`);
  return typed;
}

export function secretOf({ said }: { readonly said: string }): string {
  return `${/^lbc\d:\S+$/m.exec(said)?.[0]}\n`;
}

/** The two commands. Returns what they took. */
export async function makePair(hosts: Hosts, options = "") {
  const first = await must(hosts, hosts.ip1, `${INIT} ${options}`);
  const second = await must(hosts, hosts.ip2, "lbctl join -", secretOf(first));
  assert.ok(second.said.split("\n").includes(READY), "the verdict");
  const lines = first.said.split("\n");
  const wide = lines.filter((line) => line.length > 100 && !line.startsWith("lbc2:"));
  assert.ok(lines.length <= 20, `init prints ${lines.length} lines`);
  assert.deepEqual(wide, []);
  const figures = `init ${first.tookMs} ms and ${lines.length} lines, join ${second.tookMs} ms`;
  return { line: secretOf(first), figures };
}

export function listHosts({ both }: Hosts): Promise<readonly (readonly string[])[]> {
  const list = async (machine: Machine) =>
    (await machine.run(["sh", "-c", LISTING])).stdout.split("\n");
  return Promise.all(both.map(list));
}

export async function assertAsBefore(hosts: Hosts, before: readonly (readonly string[])[]) {
  const differences = (await listHosts(hosts)).flatMap((now, at) => {
    const [was, is] = [new Set(before[at]), new Set(now)];
    return [
      ...now.flatMap((line) => (was.has(line) ? [] : `ip${at + 1} has ${line}`)),
      ...[...was].flatMap((line) => (is.has(line) ? [] : `ip${at + 1} lacks ${line}`)),
    ];
  });
  assert.deepEqual(differences, []);
}

export async function destroy(hosts: Hosts): Promise<void> {
  for (const machine of hosts.both.toReversed())
    await must(hosts, machine, "lbctl cluster destroy --yes");
}

/** Waits until both hosts say that one serves and the other is ready. */
export async function untilReady({ both }: Pick<Hosts, "both">): Promise<void> {
  for (const machine of both) {
    await until(`${machine.name} says that the pair is ready`, LIMIT_MS, async () => {
      if (machine.initPid === null) return false;
      const { stdout } = await machine.run(["lbctl", "status"]);
      return /^Serving on ip\d.*\. ip\d is ready\./.test(stdout);
    });
  }
}

export async function reboot(machine: Machine): Promise<void> {
  const before = machine.initPid ?? 0;
  await machine.run(["systemctl", "reboot"]);
  await machine.untilGone(before);
  await until(`${machine.name} is up`, LIMIT_MS, () => machine.initPid !== null);
  await machine.run(["systemctl", "is-system-running", "--wait"]);
}

export function mainPid(machine: Machine, unit: string): Promise<string> {
  return machine.must(["systemctl", "show", "--value", "--property=MainPID", unit]);
}
