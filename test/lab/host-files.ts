import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type NamedAddress, writeNames } from "./host-etc.ts";
import { httpdConf, httpdFlavour } from "./httpd-files.ts";
import { ordinaryUser } from "./ordinary-user.ts";
import { haproxyCfg, nginxConf } from "./server-files.ts";

/**
 * Lays the files that a host keeps over a crash into `folder`: `etc`, with servers of its own, and
 * `var` (empty but for what httpd and the agent need).
 */
export function writeHostFiles(folder: string, name: string, names: readonly NamedAddress[]): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const etc = join(folder, "etc");
  writeNames(etc, name, names);
  writeHttpd(etc);
  writeOthers(etc);
  writeVar(join(folder, "var"), name);
}

function writeHttpd(etc: string): void {
  const root = join(etc, "httpd");
  mkdirSync(join(root, "conf"), { recursive: true });
  writeFileSync(join(root, "conf", "httpd.conf"), httpdConf());
  symlinkSync(httpdFlavour().modules, join(root, "modules"));
  symlinkSync("/var/log/httpd", join(root, "logs"));
  symlinkSync("/run/httpd", join(root, "run"));
}

function writeOthers(etc: string): void {
  const workers = ordinaryUser() === undefined ? httpdFlavour() : null;
  for (const folder of ["nginx", "haproxy"]) mkdirSync(join(etc, folder), { recursive: true });
  writeFileSync(join(etc, "nginx", "nginx.conf"), nginxConf(workers?.user ?? "root"));
  writeFileSync(join(etc, "haproxy", "haproxy.cfg"), haproxyCfg(workers));
}

function writeVar(root: string, name: string): void {
  const folders = [
    "www/html",
    "log/httpd",
    "log/apache2",
    "log/lb-cluster",
    "lib/nginx",
    "cache",
    "spool",
    "root",
  ];
  for (const folder of folders) mkdirSync(join(root, folder), { recursive: true });
  mkdirSync(join(root, "tmp"));
  chmodSync(join(root, "tmp"), 0o1777);
  symlinkSync("/run", join(root, "run"));
  symlinkSync("/run/lock", join(root, "lock"));
  writeFileSync(join(root, "www", "html", "index.html"), `${name}\n`);
}
