/** Makes a pair for some sites, and times the daily commands on it. */
import { dirname } from "node:path";
import {
  type Host,
  killGroup,
  type Lab,
  monotonicMs,
  openLab,
  pause,
  type ServerName,
  VIRTUAL_IP,
} from "../../../lab/index.ts";
import { must } from "../../../lab/pair/pair.ts";
import { Figures } from "../figures.ts";
import { measurePeaks } from "../program-memory.ts";
import { BACKENDS, type Form, renderSites, SERVERS, type SiteServer } from "./sites.ts";

const LIMIT_MS = 900_000;
/** After a pairing, the agents inspect and compare everything once. */
const WARM_MS = 20_000;
/** The same after a change. */
const REST_MS = 2000;
/** Short commands vary most. */
const SHORT_RUNS = 9;
const FOLDER = "/var/tmp/site";
const DEPLOY = "lbctl resource deploy --yes";

/** The yardsticks. */
export const EMPTY_NODE = "node -e 0";
export const BY_HAND = "by hand: test, copy, reload, curl";

/** One pair of the benchmark. */
export interface Setting {
  readonly server: ServerName;
  readonly sites: number;
  readonly form: Form;
  readonly runs: number;
  /** Pages of 4 kB in the folder of `--from`, and addresses beside the first. */
  readonly files?: number;
  readonly addresses?: number;
  /** True: it also notes the largest memory of each program, which slows the commands a little. */
  readonly memory?: true;
}

/** The milliseconds of each command. `programs`: a folder with the `bin/lbctl` of a release. */
export async function measureCommands(programs: string, setting: Setting): Promise<Figures> {
  const lab = await openLab({ programs });
  const ports = BACKENDS.map((one) => one.split(":")[1]);
  const backends = lab.client.spawn(process.execPath, [
    "-e",
    `for (const port of [${ports}]) http.createServer((_, answer) => answer.end()).listen(port)`,
  ]);
  const figures = new Figures();
  const timer = new Timer(lab, figures);
  const work = async (): Promise<void> => {
    await timePairing(timer, setting);
    await addAddresses(timer, setting.addresses ?? 0);
    await pause(WARM_MS);
    await timeReading(timer);
    await timeChanges(timer, SERVERS[setting.server], setting);
  };
  try {
    if (!setting.memory) await work();
    for (const [program, mib] of setting.memory ? await measurePeaks(lab, work) : [])
      figures.note(`peak of ${program}, MiB`, mib);
    return figures;
  } finally {
    killGroup(backends);
    await lab.close();
  }
}

class Timer {
  readonly lab: Lab;
  readonly #figures: Figures;

  constructor(lab: Lab, figures: Figures) {
    [this.lab, this.#figures] = [lab, figures];
  }

  /** Runs a line, by default on the first host, and gives its output. */
  run(line: string, input = "", host: Host = this.lab.hosts[0]): Promise<string> {
    return must(host, line, input, LIMIT_MS);
  }

  async time<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
    const beganAtMs = monotonicMs();
    const result = await work();
    this.#figures.note(name, monotonicMs() - beganAtMs);
    return result;
  }

  /** Times a line after another one has prepared it. It has to print `says`. */
  async timeLine(name: string, [before, line]: readonly [string, string], says: RegExp) {
    await this.run(before);
    await pause(REST_MS);
    const said = await this.time(name, () => this.run(line));
    if (!says.test(said)) throw new Error(`${line}: expected ${says}, and got: ${said}`);
  }
}

async function timePairing(timer: Timer, { server, sites, form }: Setting): Promise<void> {
  await timer.run("sh -e", renderSites(SERVERS[server], sites, form));
  await timer.run(`until curl -s http://${BACKENDS[1]}/; do sleep 0.1; done`);
  await timer.run(SERVERS[server].start);
  const options = `--peer 192.168.33.19 --server ${server} --profile vm --yes`;
  const init = `lbctl init ${VIRTUAL_IP} ${options}`;
  await timer.time("init and join", async () => {
    const secret = /^lbc\w+:\S+$/m.exec(await timer.time("init", () => timer.run(init)))?.[0];
    await timer.time("join", () => timer.run("lbctl join -", `${secret}\n`, timer.lab.hosts[1]));
  });
}

async function addAddresses(timer: Timer, count: number): Promise<void> {
  for (let at = 1; at <= count; at++) {
    const address = `ip=192.168.33.${100 + at} cidr_netmask=32`;
    await timer.run(`lbctl resource create more${at} IPaddr2 ${address} --wait`);
  }
}

async function timeReading(timer: Timer): Promise<void> {
  const lines = {
    [EMPTY_NODE]: EMPTY_NODE,
    status: "lbctl status",
    "is-active": "lbctl is-active",
    mon: "lbctl mon -1",
    metrics: "lbctl metrics",
    backend: "lbctl backend",
  };
  for (let run = 0; run < SHORT_RUNS; run++) {
    for (const [name, line] of Object.entries(lines)) await timer.time(name, () => timer.run(line));
  }
  // It exits with 4 for a warning.
  await timer.time("doctor", () => timer.run("lbctl doctor || [ $? = 4 ]"));
}

async function timeChanges(
  timer: Timer,
  server: SiteServer,
  { runs, files }: Setting,
): Promise<void> {
  const file = `${server.folder}/${server.edited}`;
  const append = (path: string): string => `echo "# $(date +%N)" >>${path}`;
  const done = /in force/;
  for (let run = 0; run < runs; run++) {
    await timer.timeLine("deploy, no change", [":", DEPLOY], /^Nothing/);
    await timer.timeLine("deploy, one line", [append(file), DEPLOY], done);
    await timer.timeLine("rollback", [":", "lbctl resource rollback --yes"], done);
    if (server.hasPages)
      await timer.timeLine("deploy, one page", [append("/var/www/s1/index.html"), DEPLOY], done);
  }
  const from = `${DEPLOY} --from ${FOLDER}`;
  await timer.run(`mkdir -p ${dirname(FOLDER + file)}; cp ${file} ${FOLDER}${file}; ${from}`);
  if (files !== undefined && server.hasPages) {
    const pages = `${FOLDER}/var/www/s1/many`;
    const write = `mkdir -p ${pages}; seq -f %07g ${files * 512} | split -l 512 -a 5 - ${pages}/`;
    await timer.timeLine("deploy --from, all pages", [write, from], done);
  }
  for (let run = 0; run < runs; run++)
    await timer.timeLine("deploy --from, one line", [append(FOLDER + file), from], done);
  for (let run = 0; run < runs; run++) {
    await timer.run(append(file));
    await pause(REST_MS);
    await timer.time(BY_HAND, () => deployByHand(timer, server, dirname(file)));
  }
}

/** An operator's own script. It compares no pages, keeps no revision, and undoes nothing. */
async function deployByHand(timer: Timer, { test, reload }: SiteServer, folder: string) {
  const [first, second] = timer.lab.hosts;
  await timer.run(test);
  const archive = await timer.run(`tar -cC ${folder} . | base64`);
  await timer.run(`base64 -d | tar -xC ${folder}`, archive, second);
  const fetch = "curl -sfm60 -o /dev/null -H 'Host: s1.test' 127.0.0.1/app/";
  for (const host of [second, first]) await timer.run(`${test} && ${reload} && ${fetch}`, "", host);
}
