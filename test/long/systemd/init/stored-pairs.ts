/** Puts a pair that a release stored on the hosts with systemd, and asks its site. */
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { stateArchive } from "../../../quick/released/stored-state.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS } from "../pair.ts";
import { type Hosts, must } from "./two-hosts.ts";

/** Runs the shell commands `prepare`, stops all servers, and unpacks the host's state. */
export async function unpack(
  hosts: Hosts,
  machine: Machine,
  { folder, prepare }: { readonly folder: string; readonly prepare: string },
): Promise<void> {
  const input = readFileSync(stateArchive(folder), "base64");
  const tar = "base64 -d | tar --acls --numeric-owner -xzpf - -C / --strip-components=1";
  const stop = "for unit in apache2 nginx haproxy caddy; do systemctl disable --now $unit; done";
  await machine.must(["sh", "-ec", prepare]);
  await machine.run(["sh", "-c", stop]);
  await must(hosts, machine, `${tar} ${machine.name} && systemctl daemon-reload`, input);
}

/** The status and the body, or else the error. */
export function ask(host: string, path: string, port = 80): Promise<string> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(LIMIT_MS);
    const options = { host, port, path, headers: { host: "shop.test" }, agent: false, signal };
    get(options, async (response) => {
      const body = await response.toArray().then((parts) => parts.join("").trim(), String);
      resolve(`${response.statusCode} ${body}`.trim());
    }).on("error", ({ message }) => resolve(message));
  });
}
