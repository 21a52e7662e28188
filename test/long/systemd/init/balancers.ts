/** A balancer of each kind as people have it: TLS, two sites, and files outside of its folder. */

import type { ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { request } from "node:https";
import { createSecureContext, TLSSocket } from "node:tls";
import { mustRun, startCommand } from "../../../lab/run-command.ts";
import type { Machine } from "../machine.ts";

export const BALANCERS = ["httpd", "nginx", "haproxy"] as const;

export type Balancer = (typeof BALANCERS)[number];

export const BACKEND = "192.168.33.1:8080";
const [CERTIFICATE, KEY] = ["/etc/ssl/shop/site.pem", "/etc/ssl/shop/site.key"];
const ASK_EVERY_MS = 20;
/** More open requests would only slow a busy machine further. */
const OPEN_MAX = 5;
/** A busy machine takes long for a request now and then. */
const PATIENCE_MS = 30_000;
/** Trusted authorities and post-quantum keys would more than double the cost of a request. */
const secureContext = createSecureContext({ ca: [], ecdhCurve: "X25519" });
/** The fingerprint of the certificate that the sites were last given; null: any will do. */
let fingerprint: string | null = "";
const clients = new Set<NodeJS.Timeout>();

/** What each site answers for `/`. */
export const SITES = { "shop.example": "backend\n", "www.example": "welcome\n" } as const;

const TLS = `SSLEngine on\n  SSLCertificateFile ${CERTIFICATE}\n  SSLCertificateKeyFile ${KEY}`;
/** Each has a line that only a start reads, so that a careless deployment restarts it. */
const HTTPD = `ServerLimit 20
<VirtualHost *:443>
  ServerName shop.example
  ${TLS}
  ProxyPass / http://${BACKEND}/
</VirtualHost>
<VirtualHost *:443>
  ServerName www.example
  ${TLS}
  DocumentRoot /srv/www
  <Directory /srv/www>
    Require all granted
  </Directory>
</VirtualHost>
`;
const EL_MODULES = `LoadModule socache_shmcb_module /usr/lib/apache2/modules/mod_socache_shmcb.so
LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so
Listen 443
`;
const NGINX = `limit_req_zone $binary_remote_addr zone=shop:1m rate=1000r/s;
ssl_certificate ${CERTIFICATE};
ssl_certificate_key ${KEY};
server {
  listen 443 ssl;
  server_name shop.example;
  location / { proxy_pass http://${BACKEND}; }
}
server {
  listen 443 ssl;
  server_name www.example;
  root /srv/www;
}
`;
const HAPROXY = `
frontend sites
  bind :443 ssl crt /etc/ssl/shop/both.pem
  acl www ssl_fc_sni www.example
  http-request return status 200 content-type text/html file /srv/www/index.html if www
  default_backend shop
backend shop
  server one ${BACKEND}
`;

/** The packages of the stand-in for Enterprise Linux have no main files. */
export const EL_MAIN_FILES = {
  "/etc/nginx/nginx.conf":
    "pid /run/nginx.pid;\nevents {}\nhttp {\n  include /etc/nginx/conf.d/*.conf;\n" +
    "  server { listen 80; }\n}\n",
  "/etc/haproxy/haproxy.cfg":
    "global\n  stats socket /run/haproxy.sock\ndefaults\n  mode http\n  timeout connect 5s\n" +
    "  timeout client 1m\n  timeout server 1m\nfrontend main\n  bind :5000\n",
};

export function unitOf(balancer: Balancer, isEl: boolean): string {
  return balancer === "httpd" && !isEl ? "apache2" : balancer;
}

export function write(machine: Machine, path: string, input: string): Promise<string> {
  return machine.must(["sh", "-c", 'mkdir -p "${0%/*}" && cat >>"$0"', path], { input });
}

/** Gives one host the sites, and starts its server. */
export async function giveSites(machine: Machine, balancer: Balancer, isEl: boolean) {
  const names = Object.keys(SITES).map((name) => `DNS:${name}`);
  const both = await mustRun([
    ...["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
    ...["-nodes", "-days", "90", "-subj", "/CN=shop.example", "-keyout", "-"],
    ...["-addext", `subjectAltName=${names.join(",")}`],
  ]);
  const [key = "", certificate = ""] = both.split(/(?=-----BEGIN CERTIFICATE)/);
  fingerprint = new X509Certificate(certificate).fingerprint256;
  const httpd = isEl
    ? { "/etc/httpd/conf.d/sites.conf": EL_MODULES + HTTPD }
    : { "/etc/apache2/sites-available/sites.conf": HTTPD };
  const keys = { [CERTIFICATE]: certificate, [KEY]: key };
  const files = {
    httpd: { ...httpd, ...keys },
    nginx: { "/etc/nginx/conf.d/sites.conf": NGINX, ...keys },
    haproxy: { "/etc/haproxy/haproxy.cfg": HAPROXY, "/etc/ssl/shop/both.pem": both },
  }[balancer];
  const all = { ...files, "/srv/www/index.html": SITES["www.example"] };
  for (const [path, text] of Object.entries(all)) await write(machine, path, text);
  const lines = [
    "chmod 600 /etc/ssl/shop/*",
    // Editors share a root in this way, and the agent's unit may not set that bit.
    "chmod -R 2775 /srv/www",
    ...(balancer === "httpd" && !isEl ? ["a2enmod -q ssl proxy_http", "a2ensite -q sites"] : []),
    ...(isEl ? ["", "--permanent"].map((when) => `firewall-cmd ${when} --add-service=https`) : []),
    `systemctl enable ${unitOf(balancer, isEl)}`,
    `systemctl restart ${unitOf(balancer, isEl)}`,
  ];
  await machine.must(["sh", "-ec", lines.join("\n")]);
}

/** For cases that renew the certificate, and check its serial number themselves. */
export function acceptAnyCertificate(): void {
  fingerprint = null;
}

/** In a process of its own, so that a busy client does not make it slow. */
export function startBackend(): ChildProcess {
  const [host, port] = BACKEND.split(":");
  const answer = `(_, response) => response.end(${JSON.stringify(SITES["shop.example"])})`;
  // httpd answers 502 where a backend closes an idle connection at the moment of its next use.
  const server = `require("node:http").createServer({ keepAliveTimeout: 0 }, ${answer})`;
  const program = `${server}.listen(${port}, "${host}")`;
  return startCommand([process.execPath, "-e", program], { stdio: "ignore" });
}

/** Asks for one site on a new connection; returns what was wrong, or "". */
export function askSite(
  host: string,
  site: keyof typeof SITES,
  patienceMs = PATIENCE_MS,
): Promise<string> {
  return new Promise((resolve) => {
    const options = { host, servername: site, headers: { host: site }, rejectUnauthorized: false };
    const signal = AbortSignal.timeout(patienceMs);
    const asked = request(
      { ...options, ...{ agent: false, secureContext, signal } },
      async (response) => {
        const { socket } = response;
        const seen = socket instanceof TLSSocket && socket.getPeerX509Certificate()?.fingerprint256;
        if (fingerprint !== null && seen !== fingerprint)
          resolve(`${site} at ${host}: another certificate`);
        const body = await response.toArray().catch(() => []);
        resolve(body.join("") === SITES[site] ? "" : `${site} at ${host}: ${response.statusCode}`);
      },
    );
    asked.on("error", ({ message }) => resolve(`${site} at ${host}: ${message}`)).end();
  });
}

/** Asks both sites in turn every 20 ms. The returned function ends that, and counts. */
export function startClient(host: string) {
  const answers: Promise<string>[] = [];
  let open = 0;
  const timer = setInterval(() => {
    if (open === OPEN_MAX) return;
    open += 1;
    const site = answers.length % 2 === 0 ? "shop.example" : "www.example";
    answers.push(askSite(host, site).finally(() => (open -= 1)));
  }, ASK_EVERY_MS);
  clients.add(timer);
  return async () => {
    clearInterval(timer);
    return { requests: answers.length, failed: (await Promise.all(answers)).filter(Boolean) };
  };
}

/** Ends the clients that a failed case has left. */
export function endClients(): void {
  for (const timer of clients) clearInterval(timer);
}
