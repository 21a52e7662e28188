/** Servers without a built-in agent, as people run them, and a client and a backend for them. */
import { createServer, get, type Server } from "node:http";
import { monotonicMs } from "../../../lab/clock.ts";

export const SITE = "shop.example";
const [BACKEND_HOST, BACKEND_PORT] = ["192.168.33.1", 8081];
const BACKEND = `${BACKEND_HOST}:${BACKEND_PORT}`;
const PAGE = "backend\n";
const ASK_EVERY_MS = 20;
const OPEN_MAX = 5;
const PATIENCE_MS = 30_000;
const CHUNK = "x".repeat(64 * 1024);

export interface OtherServer {
  readonly unit: string;
  /** The title of its section in the recipe. */
  readonly title: string;
  readonly program: string;
  /** Shell lines: for both hosts, for the first one, and for after the case. */
  readonly install: string;
  readonly setUp: string;
  readonly remove: string;
  /** The files of the first host. `edited` makes it send the header `X-Release: one`. */
  readonly files: Readonly<Record<string, string>>;
  readonly edited: string;
  readonly include?: string;
  /** Files that a line of nonsense breaks, each with words of the server's complaint. */
  readonly breakable: Readonly<Record<string, RegExp>>;
  /** The file in which `:80` is its port for clients. */
  readonly portFile: string;
}

export const installing = (name: string): string =>
  `DEBIAN_FRONTEND=noninteractive dpkg -i /packages/servers/${name}/*.deb >/dev/null`;

const CADDY: OtherServer = {
  unit: "caddy",
  title: "Caddy",
  program: "/usr/bin/caddy",
  install: `${installing("caddy")}; systemctl start caddy`,
  setUp: `mkdir /etc/ssl/shop; cd /etc/ssl/shop
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \\
      -subj /CN=${SITE} -addext subjectAltName=DNS:${SITE} \\
      -keyout site.key -out site.pem 2>/dev/null
    chgrp caddy site.key; chmod 640 site.key; systemctl restart caddy`,
  remove: `dpkg --purge caddy; rm -rf /etc/caddy /etc/sysctl.d/90-migrate-req.conf
    sysctl -qw net.ipv4.tcp_migrate_req=0`,
  files: {
    "/etc/caddy/Caddyfile": `{
\tauto_https off
}
(shop) {
\theader X-Release one
\treverse_proxy ${BACKEND}
}
http://${SITE}:80 {
\timport shop
}
https://${SITE} {
\ttls /etc/ssl/shop/site.pem /etc/ssl/shop/site.key
\timport shop
}
https://www.example {
\ttls /etc/ssl/shop/site.pem /etc/ssl/shop/site.key
\troot * /srv/www
\tfile_server
}
`,
    "/srv/www/index.html": "welcome\n",
  },
  edited: "/etc/caddy/Caddyfile",
  include: "/etc/ssl/shop",
  breakable: { "/etc/caddy/Caddyfile": /adapting config/ },
  portFile: "/etc/caddy/Caddyfile",
};

const TRAEFIK: OtherServer = {
  unit: "traefik",
  title: "Traefik",
  program: "/usr/local/bin/traefik",
  install: `ln -s /packages/servers/traefik/traefik /usr/local/bin/; useradd --system traefik`,
  setUp: "systemctl daemon-reload; systemctl enable --now traefik",
  remove: `systemctl disable --now traefik; userdel traefik
    rm -rf /etc/traefik /usr/local/bin/traefik /etc/systemd/system/traefik.service`,
  files: {
    "/etc/systemd/system/traefik.service": `[Service]
User=traefik
AmbientCapabilities=CAP_NET_BIND_SERVICE
ExecStart=/usr/local/bin/traefik --configFile=/etc/traefik/traefik.yml
Restart=always
[Install]
WantedBy=multi-user.target
`,
    "/etc/traefik/traefik.yml": `global:
  checkNewVersion: false
  sendAnonymousUsage: false
entryPoints:
  web:
    address: ":80"
providers:
  file:
    filename: /etc/traefik/routes.yml
    watch: false
`,
    "/etc/traefik/routes.yml": `http:
  routers:
    shop:
      rule: Host(\`${SITE}\`)
      service: shop
      middlewares: [release]
  middlewares:
    release:
      headers:
        customResponseHeaders:
          X-Release: one
  services:
    shop:
      loadBalancer:
        servers:
          - url: http://${BACKEND}/
`,
  },
  edited: "/etc/traefik/routes.yml",
  breakable: { "/etc/traefik/traefik.yml": /yaml: /, "/etc/traefik/routes.yml": /yaml: / },
  portFile: "/etc/traefik/traefik.yml",
};

const VARNISH_DROP_IN = "/etc/systemd/system/varnish.service.d/port.conf";
const VARNISH: OtherServer = {
  unit: "varnish",
  title: "Varnish",
  program: "/usr/sbin/varnishd",
  install: `${installing("varnish")}; systemctl start varnish; systemctl enable --now nginx`,
  setUp: "systemctl daemon-reload; systemctl restart nginx; systemctl restart varnish",
  remove: "dpkg --purge varnish; rm -rf /etc/varnish /etc/systemd/system/varnish.service.d",
  files: {
    [VARNISH_DROP_IN]: `[Service]
ExecStart=
ExecStart=/usr/sbin/varnishd -F -a :80 -T localhost:6082 \\
  -f /etc/varnish/default.vcl -S /etc/varnish/secret -s malloc,32m
# varnishadm gives the compiler 5 s, also on a busy machine.
Nice=-15
`,
    "/etc/varnish/default.vcl": `vcl 4.1;
backend default { .host = "127.0.0.1"; .port = "8080"; }
sub vcl_recv { return (pass); }
sub vcl_deliver { set resp.http.X-Release = "one"; }
`,
    "/etc/nginx/sites-available/default": `server {
  listen 127.0.0.1:8080;
  location / { proxy_pass http://${BACKEND}; proxy_buffering off; }
}
`,
  },
  edited: "/etc/varnish/default.vcl",
  breakable: { "/etc/varnish/default.vcl": /VCC-compiler|VCL compilation failed/ },
  portFile: VARNISH_DROP_IN,
};

export const OTHER_SERVERS: readonly OtherServer[] = [TRAEFIK, CADDY, VARNISH];

/** Serves the page, and at /download a stream that goes on until `endDownloads` is called. */
export function startOwnBackend(): { readonly server: Server; readonly endDownloads: () => void } {
  const endings: (() => void)[] = [];
  const server = createServer({ keepAliveTimeout: 0 }, ({ url }, response) => {
    if (url !== "/download") return void response.end(PAGE);
    const timer = setInterval(() => response.write(CHUNK), 100);
    response.on("close", () => clearInterval(timer));
    endings.push(() => {
      clearInterval(timer);
      response.end("end");
    });
  });
  const endDownloads = (): void => {
    for (const end of endings.splice(0)) end();
  };
  return { server: server.listen(BACKEND_PORT, BACKEND_HOST), endDownloads };
}

/** One request on a new connection. `problem` is "" for the right page. */
export function askPage(host: string, patienceMs = PATIENCE_MS) {
  return new Promise<{ readonly problem: string; readonly release?: unknown }>((resolve) => {
    const signal = AbortSignal.timeout(patienceMs);
    get({ host, headers: { host: SITE }, agent: false, signal }, async (response) => {
      const body = (await response.toArray().catch(() => [])).join("");
      const problem = body === PAGE ? "" : `status ${response.statusCode}`;
      resolve({ problem, release: response.headers["x-release"] });
    }).on("error", ({ message }) => resolve({ problem: message }));
  });
}

/** Begins a download, and gives the function that waits for its last bytes. */
export function startDownload(host: string): Promise<() => Promise<string>> {
  return new Promise((resolve, reject) => {
    get({ host, path: "/download", headers: { host: SITE }, agent: false }, (response) => {
      const ending = response.toArray().then((chunks) => chunks.join("").slice(-3), String);
      resolve(() => ending);
    }).on("error", reject);
  });
}

/** Polls the site. The returned function ends that; `gapMs` is the longest time without a page. */
export function pollSite(host: string, patienceMs = PATIENCE_MS, askFor = askPage) {
  const answers: Promise<string>[] = [];
  let [open, servedAtMs, gapMs] = [0, monotonicMs(), 0];
  const ask = async (): Promise<string> => {
    open += 1;
    const { problem } = await askFor(host, patienceMs);
    open -= 1;
    if (problem !== "") return `${new Date().toISOString()} ${problem}`;
    gapMs = Math.max(gapMs, monotonicMs() - servedAtMs);
    servedAtMs = monotonicMs();
    return "";
  };
  const timer = setInterval(() => open < OPEN_MAX && answers.push(ask()), ASK_EVERY_MS);
  return async () => {
    clearInterval(timer);
    const failed = (await Promise.all(answers)).filter(Boolean);
    return { requests: answers.length, failed, gapMs: Math.round(gapMs) };
  };
}
