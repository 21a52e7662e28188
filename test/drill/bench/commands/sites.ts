/** The sites of `bench commands`. Each has a name, two backends and, if the server can, a root. */
import { httpdConf, httpdFlavour } from "../../../lab/httpd-files.ts";
import type { ServerName } from "../../../lab/index.ts";

/** The client plays the backends. */
export const BACKENDS = ["192.168.33.1:8080", "192.168.33.1:8081"] as const;
const HTTPD = "$(command -v apache2 || command -v httpd) -f /etc/httpd/conf/httpd.conf";
const KEYS = "/etc/ssl/sites";
/** Entries of the map in a site of the form `rich`. */
const MAP_ENTRIES = 20_000;

/** `rich`: each site has a certificate, and the server has nested includes and a large map. */
export type Form = "plain" | "rich";

/** A server as an operator handles it. The texts are for a shell, with the site's number in $n. */
export interface SiteServer {
  readonly folder: string;
  /** The file that gets the line of a change. */
  readonly edited: string;
  readonly hasPages: boolean;
  /** Writes the configuration. */
  readonly write: (count: number, isRich: boolean) => string;
  readonly start: string;
  readonly test: string;
  readonly reload: string;
}

const { user, group } = httpdFlavour();
const eachSite = (count: number, work: string): string =>
  `for n in $(seq ${count}); do ${work}\ndone`;
const writeMap = (path: string, end = ""): string =>
  `seq -f '/old/%g /new${end}' ${MAP_ENTRIES} >${path}`;
const HTTPD_MODULES = "proxy proxy_http proxy_balancer slotmem_shm lbmethod_byrequests ssl rewrite";

function writeNginx(count: number, isRich: boolean): string {
  const rich = `listen 443 ssl; include parts/site.conf;
    ssl_certificate ${KEYS}/$n.pem; ssl_certificate_key ${KEYS}/$n.pem;`;
  const site = `echo "upstream s$n { ${BACKENDS.map((one) => `server ${one};`).join(" ")} }
  server { listen 80; server_name s$n.test; root /var/www/s$n; ${isRich ? rich : ""}
    location /app/ { proxy_pass http://s$n; } }" >sites/s$n.conf`;
  return `mkdir -p sites parts
${eachSite(count, site)}
echo 'include parts/headers.conf; if ($moved) { return 301 $moved; }' >parts/site.conf
echo 'add_header X-Frame-Options DENY;' >parts/headers.conf
${isRich ? writeMap("moved.map", ";") : ": >moved.map"}
echo 'user ${user}; pid /run/nginx.pid; error_log /var/log/nginx-error.log; events {}
http { access_log /var/log/nginx-access.log;
  server_names_hash_bucket_size 128; server_names_hash_max_size 8192;
  map_hash_bucket_size 256; map_hash_max_size 65536;
  map $uri $moved { include moved.map; } include sites/*.conf; }' >nginx.conf`;
}

function writeHttpd(count: number, isRich: boolean): string {
  const host = (port: number, more: string) => `<VirtualHost *:${port}>
ServerName s$n.test
DocumentRoot /var/www/s$n
<Proxy balancer://s$n>
${BACKENDS.map((one) => `BalancerMember http://${one}`).join("\n")}
</Proxy>
ProxyPass /app/ balancer://s$n/
${more}</VirtualHost>`;
  const rich = host(443, `Include parts/site.conf\nSSLCertificateFile ${KEYS}/$n.pem\n`);
  const modules = HTTPD_MODULES.split(" ").map(
    (name) => `LoadModule ${name}_module modules/mod_${name}.so`,
  );
  return `mkdir -p sites parts
${eachSite(count, `echo "${host(80, "")}\n${isRich ? rich : ""}" >sites/s$n.conf`)}
printf 'SSLEngine on\\nInclude parts/moved.conf\\n' >parts/site.conf
echo 'RewriteMap moved txt:/etc/httpd/moved.map' >parts/moved.conf
${isRich ? writeMap("moved.map") : ""}
cat >conf/httpd.conf <<'END'
${httpdConf()}${modules.join("\n")}
DefaultRuntimeDir /run/httpd
${isRich ? "Listen 443" : ""}
<Directory /var/www>
  Require all granted
</Directory>
Include sites/*.conf
END`;
}

function writeHaproxy(count: number, isRich: boolean): string {
  const moved = "path,map(/etc/haproxy/moved.map)";
  const rich = `bind :443 ssl crt ${KEYS}
  http-request redirect location %[${moved}] if { ${moved} -m found }`;
  const servers = BACKENDS.map((one, at) => `  server b${at} ${one}`).join("\n");
  return `${isRich ? writeMap("moved.map") : ""}
cat >haproxy.cfg <<'END'
global
  user ${user}
  group ${group}
  maxconn 2000
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
frontend web
  bind :80
  ${isRich ? rich : ""}
END
${eachSite(count, 'echo "  use_backend s$n if { hdr(host) s$n.test }"')} >>haproxy.cfg
echo '  default_backend s1' >>haproxy.cfg
${eachSite(count, `echo "backend s$n\n${servers}"`)} >>haproxy.cfg`;
}

export const SERVERS: Readonly<Record<ServerName, SiteServer>> = {
  nginx: {
    ...{ folder: "/etc/nginx", edited: "sites/s1.conf", hasPages: true, write: writeNginx },
    ...{ start: "nginx", test: "nginx -tq", reload: "nginx -s reload" },
  },
  apache: {
    ...{ folder: "/etc/httpd", edited: "sites/s1.conf", hasPages: true, write: writeHttpd },
    ...{ start: `mkdir -p /run/httpd; ${HTTPD} -k start`, test: `${HTTPD} -t` },
    reload: `${HTTPD} -k graceful`,
  },
  haproxy: {
    ...{ folder: "/etc/haproxy", edited: "haproxy.cfg", hasPages: false, write: writeHaproxy },
    // `init` starts it.
    ...{ start: ":", test: "haproxy -c -q -f /etc/haproxy/haproxy.cfg" },
    reload: "kill -USR2 $(pgrep -ox haproxy)",
  },
};

/** The script that writes all files of these sites. */
export function renderSites(server: SiteServer, count: number, form: Form): string {
  const page = "mkdir -p /var/www/s$n; echo site $n >/var/www/s$n/index.html";
  const certificate = `{ openssl req -x509 -key /run/key -days 90 -subj /CN=s$n.test
    cat /run/key; } >${KEYS}/$n.pem`;
  const certificates = `mkdir -p ${KEYS}; openssl ecparam -name prime256v1 -genkey -noout >/run/key
(umask 077; ${eachSite(count, certificate)})`;
  return [
    server.hasPages ? eachSite(count, page) : "",
    form === "rich" ? certificates : "",
    `cd ${server.folder}`,
    server.write(count, form === "rich"),
  ].join("\n");
}
