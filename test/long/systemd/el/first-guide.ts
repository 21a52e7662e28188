/** The guide for a cman pair from top to bottom, with mod_ssl, where httpd has never run. */
import { monotonicMs } from "../../../lab/clock.ts";
import { CCS_LINES, GUIDE_COMMANDS, VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { askStatus } from "../../../lab/pair/watch-status.ts";
import { endChild, mustRun } from "../../../lab/run-command.ts";
import { BACKEND, startBackend } from "../init/balancers.ts";
import type { Step } from "../installed.ts";
import { complain } from "../judge.ts";
import type { Machine } from "../machine.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, show, statusOn, until, untilReady } from "../pair.ts";
import { NEW_HOST } from "./new-host.ts";

const TENANT = "/etc/httpd/conf.d/loadbalancer_tenant1.conf";
const CONF = "/etc/cluster/cluster.conf";
const CERTIFICATE = "/etc/pki/tls/certs/localhost.crt";
/** In place of the guide's `yum` line, and for a firewall that the guide does not mention. */
const INSTALL = `dnf module enable -qy nodejs:24
dnf install -qy httpd mod_ssl /packages/lb-cluster-[0-9]*.noarch.rpm /packages/*-tools-*.rpm
firewall-cmd --permanent --add-service=lb-cluster --add-service=http --add-service=https
firewall-cmd --reload
mkdir -p /etc/sysconfig /var/www/html && uname -n >/var/www/html/index.html`;
const PREPARE = `cat >/etc/httpd/conf.d/serverstatus.conf <<'END'
<Location /server-status>
  SetHandler server-status
  Order deny,allow
  Deny from all
  Allow from 127.0.0.1
</Location>
END
cat >${TENANT} <<'END'
<Proxy balancer://t1rws>
BalancerMember http://${BACKEND} route=T1RWS1
Header add Set-Cookie "ROUTEID=.%{BALANCER_WORKER_ROUTE}e; path=/t1" env=BALANCER_ROUTE_CHANGED
ProxySet stickysession=ROUTEID
</Proxy>
ProxyPass /t1/api balancer://t1rws/api
END
echo 'Include ${TENANT}' >>/etc/httpd/conf/httpd.conf
echo 'SSLProxyEngine on' >>/etc/httpd/conf.d/ssl.conf
chkconfig httpd off
printf '192.168.33.18 ip1\\n192.168.33.19 ip2\\n' >>/etc/hosts
${CCS_LINES.join("\n")}
echo "CMAN_QUORUM_TIMEOUT=0" >> /etc/sysconfig/cman`;
const START =
  "service cman start && service pacemaker start && " +
  "chkconfig --level 345 cman on && chkconfig --level 345 pacemaker on";
const CMAN = '<cman transport="udpu" two_node="1" expected_votes="1"/>';
/** The optional step for unicast. As an editor does, `sed -i` writes the file in any case. */
const UNICAST = `sed -i 's|<cman .*/>|${CMAN}|' ${CONF}`;

/** Each step builds on the earlier ones. */
export const GUIDE_STEPS: readonly Step[] = [
  { name: "first-guide", promise: "as printed; a crash; a broken file", run: followGuide },
  { name: "unit-agent", promise: "systemd:httpd gets our agent while it runs", run: changeAgent },
];

async function followGuide(pair: Pair): Promise<Outcome> {
  const backend = startBackend();
  try {
    await typeGuide(pair);
    const at = monotonicMs();
    const complaints = [...(await loseCertificate(pair)), ...(await crash(pair))];
    await breakFile(pair);
    return { figures: pair.recorder.figures(at), notes: [], complaints };
  } finally {
    await endChild(backend);
  }
}

async function typeGuide(pair: Pair): Promise<void> {
  const [first, second] = pair.machines;
  const script = [NEW_HOST, INSTALL, PREPARE].join("\n");
  await Promise.all(pair.machines.map((machine) => machine.must(["sh", "-ec", script])));
  await show(pair, first, START);
  // The one step that the guide lacks: the cluster's key.
  await show(pair, second, "pcs cluster join -", await first.must(["pcs", "cluster", "token"]));
  await show(pair, second, START);
  for (const machine of pair.machines) await show(pair, machine, UNICAST);
  await Promise.all(pair.machines.map((machine) => reboot(pair, machine)));
  for (const line of GUIDE_COMMANDS) await show(pair, first, line.replace(/^lbctl/, "pcs"));
  await untilQuiet(pair);
  for (const line of ["pcs status", "crm_mon -o -1", "pcs cluster cib --config | lbctl verify -"])
    await show(pair, first, line);
  await mustRun(["curl", "-fsSk", "--noproxy", "*", `https://${VIRTUAL_IP}/t1/api`]);
}

async function reboot(pair: Pair, machine: Machine): Promise<void> {
  const before = machine.initPid;
  pair.say(`[${machine.name}]# reboot`);
  await machine.run(["systemctl", "reboot"]);
  await until(`${machine.name} has booted, and sees both nodes`, LIMIT_MS, async () => {
    if (machine.initPid === null || machine.initPid === before) return false;
    const { value } = await askStatus(machine);
    return value?.nodes.every(({ state }) => state === "online") ?? false;
  });
}

/** A certificate that a running site loses is no first start. */
async function loseCertificate(pair: Pair): Promise<readonly string[]> {
  const { active, passive } = await untilReady(pair);
  await show(pair, passive, `mv ${CERTIFICATE} /root/`);
  const move = await active.run(["pcs", "resource", "move", "webserver", passive.name]);
  await show(pair, passive, `mv /root/localhost.crt ${CERTIFICATE}`);
  await untilQuiet(pair);
  return complain(move.status === 0, "the server was moved to a host without its certificate");
}

async function crash(pair: Pair): Promise<readonly string[]> {
  const { active, passive } = await untilReady(pair);
  await active.untilGone(active.crash());
  await until("the other host serves", LIMIT_MS, async () =>
    (await headline(passive)).startsWith(`Serving on ${passive.name}`),
  );
  const isServed = await pair.recorder.untilServed(1000, LIMIT_MS);
  await active.boot();
  await untilQuiet(pair);
  return complain(!isServed, "the status says Serving, and the client is not served");
}

/** The guide's own example for `resource cleanup`: an incorrect configuration. */
async function breakFile(pair: Pair): Promise<void> {
  const { active } = await untilReady(pair);
  for (const machine of pair.machines) await show(pair, machine, `echo Typo >>${TENANT}`);
  await show(pair, active, "pkill -KILL -x httpd");
  await until("both hosts have failed to start httpd", LIMIT_MS, async () => {
    const { failures } = await statusOn(active);
    return new Set(failures.flatMap((one) => (one.operation === "start" ? one.node : []))).size > 1;
  });
  if ((await headline(active)).startsWith("Serving"))
    throw new Error("the status says Serving, and no httpd runs");
  for (const machine of pair.machines) await show(pair, machine, `sed -i /^Typo/d ${TENANT}`);
  await show(pair, active, "pcs resource cleanup webserver");
  await untilQuiet(pair);
}

/** Types the commands with which `deploy` refuses a server that runs as a plain unit. */
async function changeAgent(pair: Pair): Promise<Outcome> {
  const backend = startBackend();
  try {
    for (const line of [
      "pcs resource delete webserver --wait",
      "pcs resource create webserver systemd:httpd op monitor interval=30s --disabled",
      ...GUIDE_COMMANDS.slice(-2),
      "pcs resource enable webserver --wait",
    ])
      await show(pair, pair.machines[0], line);
    const { active } = await untilReady(pair);
    const readPid = () => active.must(["systemctl", "show", "--property=MainPID", "httpd"]);
    const [pid, at] = [await readPid(), monotonicMs()];
    const { stderr } = await active.run(["lbctl", "resource", "deploy", "webserver", "--yes"]);
    for (const line of stderr.match(/(?<=^ {2})\S.*/gm) ?? []) await show(pair, active, line);
    await untilQuiet(pair);
    await show(pair, active, "lbctl resource revisions webserver");
    const complaints = complain(pid !== (await readPid()), "httpd was restarted");
    return { figures: pair.recorder.figures(at), notes: [], complaints };
  } finally {
    await endChild(backend);
  }
}

async function headline(machine: Machine): Promise<string> {
  return (await machine.run(["lbctl", "status"])).stdout;
}

async function untilQuiet(pair: Pair): Promise<void> {
  const { active } = await untilReady(pair);
  await until("the status is quiet", LIMIT_MS, async () => {
    await active.run(["lbctl", "resource", "check"]);
    // A container may lack the right to realtime priority.
    const isQuiet = (await statusOn(active)).findings.every(({ code }) => code === "no-realtime");
    return isQuiet && /^Serving on .* is ready\.\n/.test(await headline(active));
  });
}
