/** The pair under Debian's SELinux policy, which the guest enforces. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { type GuestPair, moveTo, type Step, type, until, untilServedBy } from "./guest-pair.ts";

/** What a denial names when it concerns the cluster. Debian's boot has some of its own. */
const OURS = /lb[-_]|lbctl|node|execmem|httpd|apache|nginx|haproxy|logrotate/;
/** Debian's logrotate looks at /proc, and its semanage relabels each module. Both do without. */
const OF_DEBIAN =
  /logrotate_t:s0 tcontext=\S+:proc_t:s0 tclass=filesystem|relabelfrom .*:semanage_t:/;
const PORTS = "/etc/apache2/ports.conf";
const LISTEN = `echo Listen 18088 >>${PORTS}`;
const UNLISTEN = `sed -i /18088/d ${PORTS}`;
const DEPLOY = "lbctl resource deploy webserver --yes";
const LOG = "/var/log/apache2/access.log";

export const SELINUX_STEPS: readonly Step[] = [
  ["httpd dies on ip1: the guest serves, and its servers are confined", failOverToGuest],
  ["readiness reports a port without a label, and no reload ends httpd", listenUnlabelled],
  ["a deployment keeps httpd confined and serving", deploy],
  ["a port without a label stops a deployment", deployUnlabelled],
  ["logrotate makes httpd write to a new file", rotateLogs],
  ["confined members of haclient read, and those of haadmin change", useAsMembers],
  ["the advice labels the port, and drift shows it", labelPort],
  ["init finds the booleans that are off", turnOnBooleans],
  ["httpd dies in the guest: ip1 serves", failOverToPeer],
  ["nothing of all that was denied", findDenials],
  ["doctor names a server that runs unconfined", runUnconfined],
];

export const ALONE_STEPS: readonly Step[] = [
  [
    "servers start confined, and deployments mind labels",
    (pair) => runAlone(pair, "servers-alone"),
  ],
  ["nothing of all that was denied", findDenials],
];

function runAlone({ guest }: GuestPair, name: string): Promise<string> {
  const entryPoints = [join(import.meta.dirname, `${name}.ts`)];
  const { outputFiles } = buildSync({ entryPoints, bundle: true, platform: "node", write: false });
  const run = `systemd-run --wait --collect --unit=${name} /usr/libexec/lb-cluster/node`;
  const show = `journalctl --output=cat _SYSTEMD_UNIT=${name}.service`;
  const line = `cat >/root/alone.cjs; trap '${show}' EXIT; ${run} /root/alone.cjs`;
  return type(guest, line, outputFiles[0]?.text);
}

async function failOverToGuest(pair: GuestPair): Promise<string> {
  assert.equal(await type(pair.guest, "getenforce"), "Enforcing");
  await moveTo(pair, "ip1");
  await type(pair.peer, "kill -KILL $(pidof apache2)");
  await untilServedBy(pair, "ip2");
  // Not by name: the agent also runs these programs, to test their files.
  const pids =
    "$(cat /sys/fs/cgroup/system.slice/{apache2,lb-server-{proxy,front}}.service/cgroup.procs)";
  const labels = await pair.guest.must(["bash", "-c", `ps -o comm=,label= ${pids}`]);
  const domains = new Set(labels.split("\n").map((line) => line.replace(/ .*_r:(\w+).*/, " $1")));
  assert.deepEqual([...domains].sort(), ["apache2 httpd_t", "haproxy haproxy_t", "nginx httpd_t"]);
  assert.deepEqual(await askDoctor(pair), ["selinux-proxy"]);
  return [...domains].join(", ");
}

async function rotateLogs(pair: GuestPair): Promise<string> {
  // By its own unit, which gives it its domain. The old date makes the log due.
  const state = `logrotate state -- version 2\n"${LOG}" 2020-1-1-0:0:0\n`;
  await type(pair.guest, "cat >/var/lib/logrotate/status; systemctl start logrotate", state);
  await type(pair.guest, `test -s ${LOG}.1`);
  await until("httpd writes to the new log", async () => {
    await untilServedBy(pair, "ip2");
    return (await pair.guest.run(["test", "-s", LOG])).status === 0;
  });
  return `${LOG} grows`;
}

async function useAsMembers({ guest }: GuestPair): Promise<string> {
  const change = ["lbctl", "resource", "cleanup"];
  assert.match(await guest.must(["id", "-Z"], {}, "reader"), /:user_t:/);
  // lbctl waits 5 s for a status, which the guest does not always manage.
  const status = "for try in $(seq 9); do lbctl status 2>/dev/null && exit; done; lbctl status";
  const read = await guest.run(["sh", "-c", status], {}, "reader");
  assert.deepEqual([read.status, read.stderr], [0, ""]);
  assert.match(read.stdout, /virtual_ip/);
  assert.match((await guest.run(change, {}, "reader")).stderr, /haadmin/);
  assert.match(await guest.must(["id", "-Z"], {}, "changer"), /:staff_t:/);
  await guest.must(change, {}, "changer");
  return "as user_t and staff_t";
}

async function deploy(pair: GuestPair): Promise<string> {
  await type(pair.peer, `echo '# deployed' >>${PORTS}; ${DEPLOY}`);
  await untilServedBy(pair, "ip2");
  assert.match(await type(pair.guest, `ls -Z ${PORTS}; cat ${PORTS}`), /httpd_config_t.*deployed/s);
  return "the file has its label";
}

/** Adds the port in the guest, and gives the advice of readiness. */
async function addPort({ guest }: GuestPair): Promise<string> {
  let advice = "";
  await type(guest, LISTEN);
  await until("readiness reports the port", async () => {
    const { stdout } = await guest.run(["lbctl", "resource", "check"]);
    advice = /semanage port -a .* 18088/.exec(stdout)?.[0] ?? "";
    // The ports that the policy allows are not reported.
    assert.doesNotMatch(stdout, /port (?!18088)\d+: SELinux/);
    return advice !== "";
  });
  return advice;
}

async function listenUnlabelled(pair: GuestPair): Promise<string> {
  const advice = await addPort(pair);
  const reload = await pair.peer.run(["sh", "-c", "lbctl resource reload webserver 2>&1"]);
  assert.match(reload.stdout, /port 18088: SELinux/);
  await type(pair.guest, UNLISTEN);
  await untilServedBy(pair, "ip2");
  return advice;
}

async function deployUnlabelled(pair: GuestPair): Promise<string> {
  const refused = await pair.peer.run(["sh", "-c", `${LISTEN}; ${DEPLOY} 2>&1`]);
  assert.notEqual(refused.status, 0);
  assert.match(refused.stdout, /port 18088: SELinux/);
  await type(pair.peer, UNLISTEN);
  await untilServedBy(pair, "ip2");
  return "ip2 serves";
}

async function labelPort(pair: GuestPair): Promise<string> {
  await type(pair.guest, await addPort(pair));
  await type(pair.peer, "lbctl resource reload webserver");
  await type(pair.guest, "ss -ltn | grep -q :18088");
  await until("drift has the label", async () =>
    (await pair.peer.run(["lbctl", "drift"])).stdout.includes("SELinux label of port 18088"),
  );
  return "httpd listens there";
}

/** Without `-P`, for which the guest would build its policy for many minutes. */
async function turnOnBooleans({ guest }: GuestPair): Promise<string> {
  const plan = async () =>
    (await type(guest, "lbctl init --print-commands")).match(/^setsebool .*/gm)?.sort() ?? [];
  const names = ["haproxy_connect_all_tcp_ports", "httpd_can_network_connect"];
  const lines = await plan();
  assert.deepEqual(
    lines,
    names.map((name) => `setsebool -P ${name} on`),
  );
  await type(guest, lines.join("\n").replaceAll(" -P", ""));
  assert.deepEqual(await plan(), []);
  return names.join(", ");
}

async function failOverToPeer(pair: GuestPair): Promise<string> {
  await type(pair.guest, "kill -KILL $(pidof apache2)");
  await untilServedBy(pair, "ip1");
  return "ip1 serves";
}

export async function findDenials({ guest }: Pick<GuestPair, "guest">): Promise<string> {
  const log = await type(guest, "dmesg; journalctl --boot --output=cat --grep='avc: ' || true");
  const denials = log.split("\n").filter((line) => /avc: +denied/.test(line));
  const isExpected = (line: string) => OF_DEBIAN.test(line) || line.includes("src=18088");
  const ours = denials.filter((line) => OURS.test(line) && !isExpected(line));
  assert.deepEqual(ours, []);
  return `${denials.length} lines about other programs`;
}

async function runUnconfined(pair: GuestPair): Promise<string> {
  // Without the variable apache2ctl leaves the start to systemd, which confines the server.
  await type(pair.guest, "APACHE_STARTED_BY_SYSTEMD=1 runcon -t unconfined_t apache2ctl start");
  const codes = await askDoctor(pair);
  await type(pair.guest, "kill $(pidof apache2)");
  assert.ok(codes.includes("selinux-unconfined"), codes.join(" "));
  return "selinux-unconfined";
}

/** The codes of doctor's findings about SELinux in the guest. */
async function askDoctor({ guest }: GuestPair): Promise<readonly string[]> {
  const { stdout } = await guest.run(["lbctl", "doctor", "--here"]);
  return [...stdout.matchAll(/\[(selinux-[\w-]+)\]/g)].map(([, code = ""]) => code);
}
