/** The pair under Debian's SELinux policy, which the guest enforces. */
import assert from "node:assert/strict";
import { type GuestPair, moveTo, type Step, type, until, untilServedBy } from "./guest-pair.ts";

/** What a denial names when it concerns the cluster. Debian's boot has some of its own. */
const OURS = /lb[-_]|lbctl|node|execmem|httpd|apache|nginx|haproxy|logrotate/;
/** Debian's own script for logrotate looks at /proc, and does without. */
const OF_DEBIAN = /logrotate_t:s0 tcontext=\S+:proc_t:s0 tclass=filesystem/;
const PORTS = "/etc/apache2/ports.conf";
const DEPLOY = "lbctl resource deploy webserver --yes";
const LOG = "/var/log/apache2/access.log";

export const SELINUX_STEPS: readonly Step[] = [
  ["httpd dies on ip1: the guest serves, and its servers are confined", failOverToGuest],
  ["logrotate makes httpd write to a new file", rotateLogs],
  ["confined members of haclient read, and those of haadmin change", useAsMembers],
  ["a deployment keeps httpd confined and serving", deploy],
  ["nothing of all that was denied", findDenials],
  ["a port without a label stops a deployment, until the advice is typed", deployUnlabelled],
  ["httpd dies in the guest: ip1 serves", failOverToPeer],
  ["doctor names a server that runs unconfined", runUnconfined],
];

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

async function deployUnlabelled(pair: GuestPair): Promise<string> {
  const { peer, guest } = pair;
  const listen = `grep -q 18088 ${PORTS} || echo 'Listen 18088' >>${PORTS}`;
  const refused = await peer.run(["sh", "-c", `${listen}; ${DEPLOY} 2>&1`]);
  assert.notEqual(refused.status, 0);
  assert.match(refused.stdout, /port 18088: SELinux/);
  await untilServedBy(pair, "ip2");
  const found = await type(guest, `${listen}; lbctl resource check webserver 2>&1 || true`);
  const advice = /semanage port -a .* 18088/.exec(found)?.[0] ?? assert.fail(found);
  await type(guest, advice);
  await type(peer, `${listen}; ${DEPLOY}`);
  await type(guest, "ss -ltn | grep -q :18088");
  await until("drift has the label", async () =>
    (await peer.run(["lbctl", "drift"])).stdout.includes("SELinux label of port 18088"),
  );
  return advice;
}

async function failOverToPeer(pair: GuestPair): Promise<string> {
  await type(pair.guest, "kill -KILL $(pidof apache2)");
  await untilServedBy(pair, "ip1");
  return "ip1 serves";
}

async function findDenials({ guest }: GuestPair): Promise<string> {
  const log = await type(guest, "dmesg; journalctl --boot --output=cat --grep='avc: ' || true");
  const denials = log.split("\n").filter((line) => /avc: +denied/.test(line));
  const ours = denials.filter((line) => OURS.test(line) && !OF_DEBIAN.test(line));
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
