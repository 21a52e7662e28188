/** An ordinary proxy with an access log for each server. It knows its backend by name. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { httpdConf, httpdFlavour } from "../httpd-files.ts";
import { type Host, type Lab, repositoryRoot, type ServerName } from "../index.ts";
import { must } from "../pair/pair.ts";
import { SITES } from "../reference/sites.ts";

const CLIENT_IP = "192.168.33.1";
const BACKEND = "app.test:8080";
const { user } = httpdFlavour();

const CONFIGS: Readonly<Record<ServerName, string>> = {
  nginx: `user ${user};
pid /run/nginx.pid;
error_log /var/log/shop/error.log;
events {}
http {
  access_log /var/log/shop/access.log;
  server { listen 80; location / { proxy_pass http://${BACKEND}; } }
}`,
  apache: `${httpdConf()}
LoadModule proxy_module modules/mod_proxy.so
LoadModule proxy_http_module modules/mod_proxy_http.so
DefaultRuntimeDir /run/httpd
CustomLog /var/log/shop/access.log "%h %t \\"%r\\" %>s"
ProxyPass /server-status !
ProxyPass / http://${BACKEND}/`,
  haproxy: `global
  user ${user}
  maxconn 500
  stats socket /run/haproxy/admin.sock level admin
defaults
  mode http
  timeout connect 5s
  timeout client 1m
  timeout server 1m
listen web
  bind :80
  server app ${BACKEND}`,
};

/** Starts the backend and the name server beside a lab's client. The caller ends the process. */
export async function startBackend({ client }: Lab): Promise<ChildProcess> {
  const program = join(repositoryRoot(), "test/lab/long-faults/backend.mjs");
  const backend = client.spawn(process.execPath, [program, CLIENT_IP]);
  await Promise.race([once(backend.stdout ?? backend, "data"), once(backend, "exit")]);
  return backend;
}

export async function useNameServer(host: Host): Promise<void> {
  await must(host, `echo nameserver ${CLIENT_IP} >/etc/resolv.conf`);
}

export async function startProxy(host: Host, server: ServerName): Promise<void> {
  const { main, start } = SITES[server];
  const script = `cat >${main}; mkdir -p /var/log/shop /run/haproxy; ${start} >/tmp/start.log 2>&1`;
  await must(host, script, `${CONFIGS[server]}\n`);
}
