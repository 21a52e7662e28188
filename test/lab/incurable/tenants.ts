/** A site of three tenants with two backends each: its servers, its backends and its clients. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Request } from "../../support/rating/judge-rating.ts";
import { killGroup, type Lab, type ServerName, VIRTUAL_IP, warmCommands } from "../index.ts";
import { formPair, must, type Pair, untilStatus } from "../pair/pair.ts";
import { GATEWAY } from "../pair/watched-site.ts";
import { collectRequests, NOTE_REQUEST } from "../watch/requests.ts";

export const TENANTS = ["t1", "t2", "t3"] as const;
export type Tenant = (typeof TENANTS)[number];
export type BackendMood = "answer" | "refuse" | "500" | "hang";

const PORT = 8080;
const GIVE_UP_MS = 2000;
const CLIENTS = Array.from({ length: 8 }, (_, at) => `10.1.0.${at + 2}`);
const LOG = "/var/log/httpd/site.log";

export function backendsOf(tenant: Tenant): readonly string[] {
  return [1, 2].map((last) => `10.2.0.${tenant.slice(1)}${last}`);
}

/** The lab's client is the gateway, and has the addresses of all clients and backends. */
export const TENANT_ADDRESSES = [
  `${GATEWAY}/24`,
  ...[...CLIENTS, ...TENANTS.flatMap(backendsOf)].map((ip) => `${ip}/32`),
];

/** Makes a cluster with this server on both hosts. Returns once its standby has been checked. */
export async function formTenantPair(pair: Pair, server: ServerName): Promise<void> {
  await Promise.all(pair.lab.hosts.map((host) => must(host, renderBalancer(server))));
  await formPair(pair, "ip1 ip2 --profile guest");
  const commands = [
    ...warmCommands(server).slice(1),
    "lbctl property set service-watch=move auto-recovery=true",
    "lbctl resource defaults update resource-stickiness=100",
  ];
  await must(pair.first, commands.join(" && "));
  // A standby whose port is closed may be called not ready.
  await untilStatus(pair.first, "a standby", ({ readiness, pending }) =>
    readiness.some(({ state }) => pending.length === 0 && ["ready", "notReady"].includes(state)),
  );
}

/** The script that makes a host's server the balancer of the site, with default timeouts. */
function renderBalancer(server: ServerName): string {
  const each = (render: (tenant: Tenant) => string): string => TENANTS.map(render).join("\n");
  const members = (tenant: Tenant, render: (address: string, index: number) => string): string =>
    backendsOf(tenant)
      .map((ip, index) => render(`${ip}:${PORT}`, index))
      .join("\n");
  const modules = ["proxy", "proxy_http", "proxy_balancer", "lbmethod_byrequests", "slotmem_shm"];
  // The file, what sed does with the text that the lab wrote, and the new text.
  const [file, edit, text] = {
    nginx: [
      "/etc/nginx/nginx.conf",
      "/^http/,$d",
      `http { access_log ${LOG};
      ${each((one) => `upstream ${one} { ${members(one, (address) => `server ${address};`)} }`)}
      server { listen 80; location = /nginx_status { stub_status; }
      ${each((one) => `location /${one}/api { proxy_pass http://${one}; }`)} } }`,
    ],
    apache: [
      "/etc/httpd/conf/httpd.conf",
      // With the lab's few workers, one tenant that hangs would take all of them.
      "/^ServerLimit/d; /^MaxRequestWorkers/d",
      `${modules.map((name) => `LoadModule ${name}_module modules/mod_${name}.so`).join("\n")}
      CustomLog ${LOG} '%h %l %u %t "%r" %>s %b'
      ${each(
        (one) => `<Proxy balancer://${one}>
        ${members(one, (address) => `BalancerMember http://${address}`)}
        </Proxy>
        ProxyPass /${one}/api balancer://${one}/${one}/api`,
      )}`,
    ],
    haproxy: [
      "/etc/haproxy/haproxy.cfg",
      "/httpclose/d; /http-request return/d; /^global/a stats socket /run/admin.sock level admin",
      `${each((one) => `use_backend ${one} if { path_beg /${one}/api }`)}
      ${each((one) => `backend ${one}\n${members(one, (at, n) => `server s${n} ${at} check`)}`)}`,
    ],
  }[server];
  return `ip route replace default via ${GATEWAY}
    sed -i '${edit}' ${file}; cat >>${file} <<'END'\n${text}\nEND`;
}

/** It takes one order a line, as JSON, and says `done` when the order is in force. */
const PROGRAM = `${NOTE_REQUEST}
  const http = require("node:http");
  const clients = ${JSON.stringify(CLIENTS)};
  const groups = ${JSON.stringify(TENANTS.map((one) => [one, backendsOf(one)]))};
  const backends = groups.flatMap(([tenant, ips]) => ips.map((ip) => {
    const backend = { tenant, ip, mood: "refuse", held: [] };
    backend.server = http.createServer({ keepAliveTimeout: 600000 }, (_, response) => {
      if (backend.mood === "hang") backend.held.push(response);
      else response.writeHead(backend.mood === "500" ? 500 : 200).end(tenant);
    });
    return backend;
  }));
  const setMood = async (backend, mood) => {
    const { server, ip, held } = backend;
    backend.mood = mood;
    for (const response of held.splice(0)) response.end();
    if (mood === "refuse") server.close().closeAllConnections();
    else if (!server.listening) await new Promise((done) => server.listen(${PORT}, ip, done));
  };
  let [sent, timer] = [0, undefined];
  const ask = () => {
    const [note, path] = [noteRequest(), "/" + groups[sent % groups.length][0] + "/api/item"];
    const from = { agent: false, localAddress: clients[sent++ % clients.length] };
    let isWhole = false;
    http
      .get({ ...from, host: "${VIRTUAL_IP}", path, signal: AbortSignal.timeout(${GIVE_UP_MS}) })
      .on("response", (one) => one.resume().on("end", () => (isWhole = one.statusCode === 200)))
      .on("error", () => {})
      .on("close", () => note(isWhole));
  };
  require("node:readline").createInterface({ input: process.stdin }).on("line", async (line) => {
    const { gapMs, tenants = [], mood } = JSON.parse(line);
    if (gapMs) timer = (clearInterval(timer), setInterval(ask, gapMs));
    for (const one of backends) if (tenants.includes(one.tenant)) await setMood(one, mood);
    console.log("done");
  });`;

export interface TenantSite {
  readonly requests: readonly Request[];
  /** From now on a client comes at this interval, for each tenant in turn. */
  readonly sendEvery: (gapMs: number) => Promise<void>;
  readonly setBackends: (tenants: readonly Tenant[], mood: BackendMood) => Promise<void>;
  readonly close: () => void;
}

/** Starts the backends. Clients come after the first `sendEvery`. */
export async function openTenants({ client }: Lab): Promise<TenantSite> {
  const child = client.spawn(process.execPath, ["-e", PROGRAM]);
  const lines = createInterface({ input: child.stdout ?? assert.fail("no output") });
  lines.on("line", (line) => line === "done" && lines.emit("done"));
  child.on("exit", () => lines.listenerCount("done") > 0 && lines.emit("error", "the site ended"));
  const order = async (what: object): Promise<void> => {
    child.stdin?.write(`${JSON.stringify(what)}\n`);
    await once(lines, "done");
  };
  await order({ tenants: TENANTS, mood: "answer" });
  return {
    requests: collectRequests(lines),
    sendEvery: (gapMs) => order({ gapMs }),
    setBackends: (tenants, mood) => order({ tenants, mood }),
    close: () => killGroup(child),
  };
}
