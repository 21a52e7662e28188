/** A typo in a server's file, on one host and on both, and its correction through systemctl. */
import { monotonicMs } from "../../lab/clock.ts";
import { VIRTUAL_IP } from "../../lab/guide-commands.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import { LIMIT_MS, type Pair, show, showsStatus, until, untilReady, WAIT } from "./pair.ts";

/** Ends a hang. lb-handover would give up by itself after 90 s. */
const SYSTEMCTL = "timeout 80 systemctl";
const SECOND = { ip: "192.168.33.21", port: 8081 };
const OPENED = `${SECOND.port}/tcp`;
const OTHER_SERVERS = {
  nginx: `pid /run/nginx.pid;\nevents {}\nhttp { server { listen ${SECOND.port}; return 200; } }\n`,
  haproxy: `frontend web\n mode http\n timeout client 9s
    bind :${SECOND.port}\n http-request return\n`,
};

interface Server {
  readonly unit: string;
  readonly ip: string;
  readonly port: number;
}

/** Tries a server that runs on both hosts. Throws if a command hangs; the notes have the times. */
export async function tryTypos(pair: Pair, server: Server): Promise<readonly string[]> {
  const { unit } = server;
  const [first, second] = pair.machines;
  const type = (machine: Machine, line: string) => show(pair, machine, line);
  // A unit of `Type=exec` may report a success, so only a hang is an error.
  const attempt = (verb: string): string => `{ ${SYSTEMCTL} ${verb} ${unit}; [ $? != 124 ]; }`;
  const typo = `echo 'tpyo x;' >>${fileOf(unit)}`;
  await untilGuarded(pair, unit);
  await type(first, `${SYSTEMCTL} restart ${unit} && ${SYSTEMCTL} restart ${unit}`);
  await untilGuarded(pair, unit);
  const verbs = ["reload", "stop", "start", "restart", "stop"];
  await type(second, [typo, ...verbs.map(attempt)].join(" && "));
  const oneMs = await repair(second, { ...server, ip: "127.0.0.1" }, "start");
  const bothMs: number[] = [];
  for (let run = 0; run < (pair.runs ?? 1); run += 1) {
    await untilGuarded(pair, unit);
    for (const machine of pair.machines) await type(machine, `${typo} && ${attempt("restart")}`);
    const [early, late] = run % 2 === 0 ? [first, second] : [second, first];
    bothMs.push(await repair(early, server, "restart"));
    await repair(late, server, "restart");
  }
  await untilGuarded(pair, unit);
  return [`${unit}: answer ${oneMs} ms after a typo's repair on one host, ${bothMs} ms on both`];
}

/** The pair's httpd, then nginx and HAProxy beside it on a second address. */
export async function tryTyposOnEl(pair: Pair): Promise<Outcome> {
  const at = monotonicMs();
  const notes = [...(await tryTypos(pair, { unit: "httpd", ip: VIRTUAL_IP, port: 80 }))];
  const firewall = (verb: string) =>
    Promise.all(pair.machines.map((one) => one.must(["firewall-cmd", `--${verb}-port`, OPENED])));
  await firewall("add");
  for (const [unit, input] of Object.entries(OTHER_SERVERS)) {
    const file = fileOf(unit);
    const write = `dnf install -qy ${unit} </dev/null
      touch ${file}; cp ${file} /root/kept; cat >${file}`;
    for (const machine of pair.machines) await machine.must(["sh", "-ec", write], { input });
    const lines = [
      `lbctl resource create other ${unit} clone interleave=true`,
      `lbctl resource create other_ip IPaddr2 ip=${SECOND.ip} nic=eth0 cidr_netmask=32`,
      "lbctl constraint colocation add other_ip with other-clone INFINITY",
      "lbctl constraint order other-clone then other_ip",
    ];
    await show(pair, pair.machines[0], lines.join(" && "));
    notes.push(...(await tryTypos(pair, { unit, ...SECOND })));
    for (const id of ["other_ip", "other"])
      await show(pair, pair.machines[0], `lbctl resource delete ${id} ${WAIT}`);
    for (const machine of pair.machines) await machine.must(["cp", "/root/kept", file]);
  }
  await firewall("remove");
  await untilReady(pair);
  return { figures: pair.recorder.figures(at), notes, complaints: [] };
}

/** Once the cluster has given up, corrects the file. Returns the time until the first answer. */
async function repair(machine: Machine, { unit, ip, port }: Server, verb: string): Promise<number> {
  await until(`${unit} has failed on ${machine.name}`, LIMIT_MS, () =>
    showsStatus(machine, ({ failcounts }) => failcounts.some(({ node }) => node === machine.name)),
  );
  const request = `exec 3<>/dev/tcp/${ip}/${port} &&
    printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3 && read <&3`;
  // Without lb-cluster too, systemd refuses a start for 10 s after five failures.
  const script = `lbctl status wait ${LIMIT_MS / 1000} >&2; systemctl reset-failed ${unit} || true
    sed -i /tpyo/d ${fileOf(unit)}; began=$(date +%s%3N); ${SYSTEMCTL} ${verb} ${unit}
    until timeout 0.2 bash -c '${request}' 2>/dev/null; do [ $SECONDS -lt 240 ]; sleep 0.02; done
    echo $(($(date +%s%3N) - began))`;
  return Number(await machine.must(["bash", "-ec", script]));
}

/** Waits until the cluster runs the server on both hosts again, without a cleanup. */
async function untilGuarded({ machines }: Pair, unit: string): Promise<void> {
  for (const machine of machines) {
    await until(`the cluster runs ${unit} on ${machine.name}`, LIMIT_MS, async () => {
      const test = `systemctl is-active ${unit} && systemctl is-active lb-handover@${unit}`;
      if ((await machine.run(["sh", "-c", test])).status !== 0) return false;
      return showsStatus(machine, ({ findings, readiness }) => {
        const isReady = readiness.every(({ state }) => state === "active" || state === "ready");
        return isReady && findings.every(({ code }) => code !== "stepped-aside");
      });
    });
    await machine.must(["systemctl", "reset-failed", unit]);
  }
  await machines[0].must(["lbctl", "resource", "cleanup"]);
}

function fileOf(unit: string): string {
  if (unit === "httpd") return "/etc/httpd/conf/httpd.conf";
  return `/etc/${unit}/${unit}.${unit === "haproxy" ? "cfg" : "conf"}`;
}
