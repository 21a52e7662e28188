/** nginx and HAProxy in their units, with many requests at once and with open ones at a stop. */
import { monotonicMs } from "../../lab/clock.ts";
import { complain } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Outcome } from "./outcome.ts";
import { LIMIT_MS, type Pair, show, statusOn, until, untilReady, WAIT } from "./pair.ts";

const CLIENTS = 1000;
const NGINX = `pid /run/nginx.pid;
events { worker_connections 8192; }
http {
  access_log off;
  server {
    listen 127.0.0.1:8081 backlog=2048;
    location /slow { proxy_pass http://127.0.0.1:8082; }
  }
}`;
const HAPROXY = `defaults
  mode http
  timeout connect 60s
  timeout client 120s
  timeout server 120s
listen slow
  bind 127.0.0.1:8081
  server one 127.0.0.1:8082
`;
/**
 * Backend and clients. When every request has arrived or failed, it runs the command, and answers
 * some time after the server has closed its port. Prints the number of good answers.
 */
const SLOW_SITE = `
const http = require("http"), net = require("net"), { exec } = require("child_process");
const [count, holdMs, command] = process.argv.slice(1), held = [];
let good = 0, ended = 0, isFull = false;
const answer = () => held.forEach((reply) => reply.end());
const untilClosed = () => {
  const again = () => setTimeout(untilClosed, 50);
  const socket = net.connect(8081, "127.0.0.1", () => socket.end(again));
  socket.on("error", () => setTimeout(answer, +holdMs));
};
const look = () => {
  if (ended == count) { console.log(good); backend.close(); backend.closeAllConnections(); }
  if (isFull || held.length + ended < count) return;
  isFull = true;
  if (command) { exec(command); untilClosed(); } else answer();
};
const backend = http.createServer((request, reply) => {
  if (request.url != "/slow?client" || isFull) return reply.end();
  held.push(reply);
  look();
}).listen({ port: 8082, host: "127.0.0.1", backlog: 2048 }, () => {
  const end = (status) => { good += status == 200; ended += 1; look(); };
  for (let sent = 0; sent < count; sent++) {
    http.get("http://127.0.0.1:8081/slow?client", { agent: false })
      .on("response", (got) => end(got.resume().statusCode)).on("error", end);
  }
});`;
const NODE = "PATH=$PATH:/usr/libexec/lb-cluster-node node";

interface Server {
  readonly unit: string;
  readonly agent: string;
  readonly file: string;
  readonly text: string;
  /** Longer than the unit itself would let a request take. */
  readonly holdMs: number;
}

const SERVERS: readonly Server[] = [
  {
    unit: "nginx",
    agent: "ocf:heartbeat:nginx",
    file: "/etc/nginx/nginx.conf",
    text: NGINX,
    holdMs: 6000,
  },
  {
    unit: "haproxy",
    agent: "ocf:lb:haproxy",
    file: "/etc/haproxy/haproxy.cfg",
    text: HAPROXY,
    holdMs: 1000,
  },
  {
    unit: "lb-server-slow",
    agent: "ocf:heartbeat:nginx configfile=/etc/nginx/other.conf",
    file: "/etc/nginx/other.conf",
    text: NGINX,
    holdMs: 1000,
  },
];

export const UNDER_LOAD = {
  name: "under-load",
  promise: `nginx and HAProxy in units answer ${CLIENTS} requests at once, and open ones at a stop`,
  run: tryUnderLoad,
};

/** Each server runs beside the pair's own, on one host; then the pair is as before. */
async function tryUnderLoad(pair: Pair): Promise<Outcome> {
  const at = monotonicMs();
  const found = await pair.recorder.unjudged(() => tryEachServer(pair));
  await untilReady(pair);
  return { figures: pair.recorder.figures(at), ...found };
}

async function tryEachServer(pair: Pair): Promise<Pick<Outcome, "notes" | "complaints">> {
  const [machine, other] = pair.machines;
  const [notes, complaints]: [string[], string[]] = [[], []];
  for (const server of SERVERS) {
    const { unit, agent, file, text } = server;
    for (const each of pair.machines) {
      await each.must(["sh", "-c", `touch ${file}; cp ${file} /root/kept; cat >${file}`], {
        input: text,
      });
    }
    await show(
      pair,
      machine,
      `lbctl resource create slow ${agent} op stop timeout=180s --disabled &&` +
        ` lbctl constraint location slow avoids ${other.name} &&` +
        ` lbctl resource enable slow ${WAIT} && systemctl is-active ${unit}`,
    );
    const good = await askSlowly(machine, [CLIENTS, 0, ""]);
    notes.push(`${unit}: ${good} of ${CLIENTS} answered`);
    const found = [
      ...complain(good !== CLIENTS, "requests failed"),
      ...(unit === "nginx" ? await checkAdvice(pair) : []),
      ...(await tryStops(pair, server)),
    ];
    complaints.push(...found.map((one) => `${unit}: ${one}`));
    await show(pair, machine, `lbctl resource delete slow ${WAIT}`);
    for (const each of pair.machines) await each.must(["cp", "/root/kept", file]);
  }
  return { notes, complaints };
}

async function askSlowly(machine: Machine, words: readonly (string | number)[]): Promise<number> {
  const line = ["sh", "-c", `${NODE} -e "$0" "$@"`, SLOW_SITE, ...words.map(String)];
  return Number(await machine.must(line));
}

/** The running server gets the new time without a restart, so its unit still has the old one. */
async function tryStops(pair: Pair, { unit, holdMs }: Server): Promise<readonly string[]> {
  const [machine] = pair.machines;
  await show(pair, machine, `lbctl resource update slow graceful_stop_timeout=50s ${WAIT}`);
  const byCluster = await askSlowly(machine, [1, holdMs, `lbctl resource disable slow ${WAIT}`]);
  await show(pair, machine, `! systemctl is-active ${unit} && lbctl resource enable slow ${WAIT}`);
  await untilGuarded(machine, unit);
  const byOthers = await askSlowly(machine, [1, holdMs, `systemctl restart ${unit}`]);
  await show(pair, machine, `lbctl status wait ${LIMIT_MS / 1000}`);
  const { failcounts } = await statusOn(machine);
  return [
    ...complain(byCluster !== 1, "a stop by the cluster cut a request"),
    ...complain(byOthers !== 1, "systemctl restart cut a request"),
    ...complain(failcounts.length > 0, "a failure was counted"),
  ];
}

function untilGuarded(machine: Machine, unit: string): Promise<void> {
  return until(`lb-handover@${unit} is active`, LIMIT_MS, async () => {
    return (await machine.run(["systemctl", "is-active", `lb-handover@${unit}`])).status === 0;
  });
}

/** An administrator has enabled the unit, and has set a limit that is too low. */
async function checkAdvice(pair: Pair): Promise<readonly string[]> {
  const [machine] = pair.machines;
  const folder = "/etc/systemd/system/nginx.service.d";
  await untilGuarded(machine, "nginx");
  await show(
    pair,
    machine,
    `mkdir ${folder} && printf '[Service]\\nLimitNOFILE=2048\\n' >${folder}/low.conf &&` +
      " systemctl enable nginx && { lbctl resource check slow || true; }",
  );
  const { readiness } = await statusOn(machine);
  const fixes = readiness.flatMap(({ findings }) => findings).map(({ fix }) => fix);
  await show(pair, machine, `rm -r ${folder} && systemctl disable nginx`);
  return ["systemctl edit nginx.service", "systemctl disable nginx"].flatMap((fix) =>
    complain(!fixes.includes(fix), `readiness does not advise "${fix}"`),
  );
}
