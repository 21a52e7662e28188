/** Puts the state that a release stored for its nginx site on the hosts of a lab. */
import type { ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { copyStoredState, stateArchive } from "../../quick/released/stored-state.ts";
import { repositoryRoot } from "../index.ts";
import { holds, must, type Pair, placeOf, resourceIn, startBoth, untilStatus } from "./pair.ts";

/** The client also plays the backend that the stored files name. */
const BACKEND = 'http.createServer((_, answer) => answer.end("app")).listen(8080)';
const PHP_SOCKET = "/run/php/php-fpm.sock";
const PHP = `mkdir /run/php; umask 0; exec php-cgi -d cgi.force_redirect=0 -b ${PHP_SOCKET}`;
/** Other pairs share this machine's /srv. */
const EMPTY = "mount -t tmpfs -o mode=755 none /srv; rm -rf /etc/nginx /etc/letsencrypt";
/** Git keeps neither owners nor modes. */
const PERMISSIONS = `mkdir -p /var/log/nginx; chmod -R u=rwX,go=rX /srv /etc/nginx /etc/letsencrypt
  chmod 400 /etc/lb-cluster/authkey /etc/letsencrypt/accounts/*/*/*/private_key.json
  chmod 600 /etc/lb-cluster/init.json /etc/ssl/blog/key.pem /etc/letsencrypt/archive/*/privkey*
  chmod 750 /var/lib/lb-cluster; chmod go= /var/lib/lb-cluster/* /etc/ssl/blog
  cd /etc/letsencrypt; chmod go= live archive accounts accounts/* accounts/*/* accounts/*/*/*
  chown -R www-data /srv/blog/uploads`;

/** Returns the backend, which the caller ends. */
export async function installStoredSite(pair: Pair, release: string): Promise<ChildProcess> {
  await (existsSync(stateArchive(release)) ? unpackState : copyState)(pair, release);
  const backend = pair.lab.client.spawn(process.execPath, ["-e", BACKEND]);
  await must(pair.first, "until curl -s http://192.168.33.1:8080/; do sleep 0.1; done");
  return backend;
}

async function unpackState(pair: Pair, release: string): Promise<void> {
  const unpack = `tar --acls --numeric-owner -xzpf ${stateArchive(release)} --strip-components=1`;
  for (const host of pair.lab.hosts) {
    await must(host, `set -e; ${EMPTY}; mkdir -p /var/log/nginx; ${unpack} -C / ${host.name}`);
  }
}

async function copyState(pair: Pair, release: string): Promise<void> {
  // The hosts see the checkout, but have a /tmp of their own.
  const folder = mkdtempSync(join(repositoryRoot(), "node_modules/.cache/stored-site-"));
  try {
    copyStoredState(release, folder);
    for (const host of pair.lab.hosts) {
      const copy = `for to in etc srv var/lib; do cp -rP ${folder}/${host.name}/$to/* /$to/; done`;
      await must(host, `set -e; ${EMPTY}; ${copy}; ${PERMISSIONS}`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Runs PHP on both hosts, where the stored files expect it. The caller ends the processes. */
export async function startPhp(pair: Pair): Promise<readonly ChildProcess[]> {
  const children = pair.lab.hosts.map((host) => host.spawn("sh", ["-c", PHP]));
  const wait = `until [ -S ${PHP_SOCKET} ]; do sleep 0.1; done`;
  for (const host of pair.lab.hosts) await must(host, wait);
  return children;
}

/** Starts both agents, and leaves the address on the first host. */
export async function startOnFirst(pair: Pair): Promise<void> {
  // A whole pair can do without its witness, which most callers do not run.
  await startBoth(pair);
  await untilStatus(pair.first, "the address runs", (status) => {
    return placeOf(resourceIn(status, "virtual_ip")) !== "" && status.pending.length === 0;
  });
  if (await holds(pair.first)) return;
  // The address goes to the host whose server is up first.
  await must(pair.first, "lbctl resource move virtual_ip ip1 --wait=90");
  await must(pair.first, "lbctl resource clear virtual_ip --wait=90");
}
