/** nginx with many tenants, each with a file, a certificate, a group of backends and 15 pages. */
import type { ChildProcess } from "node:child_process";
import type { Lab } from "../index.ts";
import { must } from "./pair.ts";

/** The client also plays the backends, and answers every path. */
const BACKENDS =
  "for (const port of [8080, 8081]) http.createServer((_, answer) => answer.end()).listen(port)";
const MAIN = `pid /run/nginx.pid; error_log /var/log/nginx-error.log; events {}
http { access_log /var/log/nginx-access.log;
  server_names_hash_max_size 4096; include tenants/*.conf; }`;

export const tenantFile = (number: number): string => `/etc/nginx/tenants/${number}.conf`;
export const tenantRoot = (number: number): string => `/var/www/t${number}`;

const makeTenants = (count: number): string => `mkdir -p /etc/nginx/tenants /etc/ssl/tenants
cd /etc/ssl/tenants; openssl ecparam -name prime256v1 -genkey -out /run/key
for n in $(seq ${count}); do
  cp /run/key $n.key; openssl req -x509 -key $n.key -days 90 -subj /CN=t$n.test -out $n.crt
  mkdir -p /var/www/t$n
  for page in index $(seq 14); do echo page $page of $n >/var/www/t$n/$page.html; done
  echo "upstream u$n { server 192.168.33.1:8080; server 192.168.33.1:8081; }
server { listen 80; listen 443 ssl; server_name t$n.test; root /var/www/t$n;
  ssl_certificate $PWD/$n.crt; ssl_certificate_key $PWD/$n.key;
  location /api { proxy_pass http://u$n; } }" >/etc/nginx/tenants/$n.conf
done
echo '${MAIN}' >/etc/nginx/nginx.conf`;

/** Writes the site on the first host. Returns the process of the backends. */
export async function installTenants(lab: Lab, count: number): Promise<ChildProcess> {
  const backends = lab.client.spawn(process.execPath, ["-e", BACKENDS]);
  const [first] = lab.hosts;
  await must(first, "sh -e", makeTenants(count));
  await must(first, "until curl -s http://192.168.33.1:8081/; do sleep 0.1; done");
  return backends;
}
