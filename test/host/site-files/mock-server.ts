/**
 * A mock of the server's process and of systemd. The product's own code reads the configuration,
 * and asks the kernel for the user and the open files of this process. Nothing serves pages.
 */
import processes, { type ChildProcess } from "node:child_process";
import { EventEmitter } from "node:events";
import * as fs from "node:fs";
import { createServer, type Server } from "node:net";
import { PassThrough } from "node:stream";
import { put } from "./host-disk.ts";
import { type Site, USER_IDS } from "./random-site.ts";

const FACTS = "/run/unit-facts";
const UNIT_FILE = "/etc/systemd/system/shop.service";
/** The only real programs in `PATH`. Others, such as getfacl and rpm, would cost many forks. */
const TOOLS = ["cat", "chmod", "chown", "cp", "sh", "sync", "xargs"];
const NGINX = `#!/bin/sh
echo "nginx version: nginx/1.26.0
configure arguments: --prefix=/usr/share/nginx --conf-path=/etc/nginx/nginx.conf" >&2
`;
/** Above the kernel's limit, so that no signal can reach a real process. */
const NO_PID = 2 ** 22 + 1;

/** systemd's programs answer without a fork: they are asked fifty times for each seed. */
export function installPrograms(folder: string): void {
  for (const name of TOOLS) fs.symlinkSync(`/usr/bin/${name}`, `${folder}/${name}`);
  fs.writeFileSync(`${folder}/nginx`, NGINX, { mode: 0o755 });
  const { spawn } = processes;
  const answerOrSpawn = (...given: Parameters<typeof spawn>) => {
    const [program, words] = given;
    if (program === "journalctl") return answer("");
    if (program !== "systemctl") return spawn(...given);
    return answer(words.at(-1) === "shop.service" ? fs.readFileSync(FACTS, "utf8") : "");
  };
  Object.assign(processes, { spawn: answerOrSpawn });
}

function answer(text: string) {
  const [stdout, stderr] = [new PassThrough().end(text), new PassThrough().end()];
  const child = Object.assign(new EventEmitter(), { pid: NO_PID, exitCode: 0, stdout, stderr });
  setImmediate(() => child.emit("close"));
  return child;
}

export class MockServer {
  readonly #site: Site;
  #process: ChildProcess | null = null;
  #listener: Server | null = null;
  #startedAtUs = 0n;

  constructor(site: Site) {
    this.#site = site;
  }

  /** 0: it does not run. */
  get pid(): number {
    return this.#process?.pid ?? 0;
  }

  /** A server without its main file does not start. */
  restart(): void {
    const { configs, openFile, server, user } = this.#site;
    this.stop();
    if (fs.existsSync(configs[0])) {
      const file = fs.existsSync(openFile) ? fs.openSync(openFile, "r+") : "ignore";
      const uid = server === "unit" ? USER_IDS[user] : 0;
      // It ends with its input, and so with this process.
      this.#process = processes.spawn("cat", [], {
        uid,
        gid: uid,
        stdio: ["pipe", "ignore", "ignore", file],
      });
      this.#process.unref();
      this.#listener = createServer((socket) => socket.destroy()).listen(8080);
      if (file !== "ignore") fs.closeSync(file);
      this.#startedAtUs = process.hrtime.bigint() / 1000n;
    }
    this.reload();
  }

  stop(): void {
    this.#process?.kill();
    this.#listener?.close();
    [this.#process, this.#listener] = [null, null];
  }

  /** Writes what systemd would say of the unit. */
  reload(): void {
    const { server, user, configs, base } = this.#site;
    if (server !== "unit") return;
    const facts = {
      ...{ Id: "shop.service", LoadState: "loaded", UnitFileState: "disabled", CanReload: "yes" },
      ...{ ActiveState: this.pid === 0 ? "inactive" : "active", MainPID: this.pid },
      ...{ ControlGroup: "/shop", FragmentPath: UNIT_FILE, WorkingDirectory: base },
      ...{ StateDirectory: "shop", CacheDirectory: "shop", LogsDirectory: "shop" },
      ExecStart: `{ path=/usr/bin/cat ; argv[]=/usr/bin/cat ${configs[0]} ; ignore_errors=no }`,
      User: { root: "", dynamic: "shop-dynamic" }[String(user)] ?? user,
      DynamicUser: user === "dynamic" ? "yes" : "no",
      InvocationID: `${this.#startedAtUs}-${process.hrtime.bigint()}`,
      InactiveExitTimestampMonotonic: this.#startedAtUs,
      StateChangeTimestampMonotonic: process.hrtime.bigint() / 1000n,
    };
    const lines = Object.entries(facts).map(([name, value]) => `${name}=${value}\n`);
    put(FACTS, lines.join(""));
    put("/sys/fs/cgroup/shop/cgroup.procs", this.pid === 0 ? "" : `${this.pid}\n`);
    if (!fs.existsSync(UNIT_FILE)) put(UNIT_FILE, "[Service]\n");
    const link = "/run/systemd/units/invocation:shop.service";
    fs.mkdirSync("/run/systemd/units", { recursive: true });
    fs.rmSync(link, { force: true });
    fs.symlinkSync(facts.InvocationID, link);
  }
}
