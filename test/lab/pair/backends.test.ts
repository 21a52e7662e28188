/** `lbctl backend` on real servers, judged by the requests that the backends get. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { BackendList } from "../../../ctl/render/render-backends.ts";
import { type Host, killQuietly, VIRTUAL_IP } from "../index.ts";
import { byRole, DEPLOY, MEMBER, openSite, type Site } from "./deploy-site.ts";
import { httpdPids, must, pidsOf, refused, untilStatus, untilTrue } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const PORTS = [8091, 8092, 8093] as const;
const HOST_IPS = ["192.168.33.18", "192.168.33.19"];

/**
 * Three backends, and a client that sends a request every 10 ms. Each request that a backend gets
 * is printed, in order with the lines of its input: `stop PORT`, `start PORT`, or a mark.
 */
const OUTSIDE = `
  const http = require("node:http");
  const servers = {};
  const held = [];
  for (const port of ${JSON.stringify(PORTS)}) {
    servers[port] = http.createServer({ keepAliveTimeout: 0 }, ({ url, socket }, answer) => {
      console.log("got", port, url, socket.remoteAddress, Date.now());
      answer.setHeader("connection", "close");
      if (url.endsWith("hold")) held.push(answer);
      else answer.end(String(port));
    }).listen(port, "${MEMBER}");
  }
  setInterval(() => {
    const options = { host: "${VIRTUAL_IP}", path: "/t2/client", agent: false, timeout: 10000 };
    const request = http.get(options, (got) => console.log("answer", got.resume().statusCode));
    request.on("timeout", () => request.destroy()).on("error", () => console.log("answer none"));
  }, 10);
  require("node:readline").createInterface({ input: process.stdin }).on("line", (line) => {
    const [verb, port] = line.split(" ");
    if (verb === "stop") servers[port].close().closeAllConnections();
    if (verb === "start") servers[port].listen(port, "${MEMBER}");
    if (verb === "release") for (const answer of held.splice(0)) answer.end();
    console.log(line);
  }).on("close", () => process.exit());
`;

const TENANTS = {
  apache: `<Proxy balancer://t2>
${PORTS.map((port) => `  BalancerMember http://${MEMBER}:${port} route=${port} retry=0`).join("\n")}
  ProxySet stickysession=ROUTE
</Proxy>
ProxyPass /t2/ balancer://t2/
`,
  haproxy: `backend t2
  cookie ROUTE
  retries 2
  option redispatch 1
${PORTS.map((port) => `  server s${port} ${MEMBER}:${port} cookie .${port}`).join("\n")}
`,
};

async function listOn(host: Host): Promise<BackendList> {
  return JSON.parse(await must(host, "lbctl backend --output-format json"));
}

for (const server of ["apache", "haproxy"] as const) {
  suite(`pair: the backends of ${server}`, function () {
    this.timeout(600_000);
    let site: Site;
    let outside: ChildProcess;
    const lines: string[] = [];
    const at = (port: number): string => `${MEMBER}:${port}`;

    /** Gives the place of this line among the requests. */
    async function tell(line: string): Promise<number> {
      const from = lines.length;
      outside.stdin?.write(`${line}\n`);
      await untilTrue(line, () => lines.includes(line, from));
      return lines.indexOf(line, from);
    }

    const since = (from: number, start: string) =>
      lines.slice(from).filter((line) => line.startsWith(start));

    async function untilAnswers(count = 20): Promise<void> {
      const from = lines.length;
      await untilTrue("clients are served", () => since(from, "answer 200").length >= count);
    }

    /** The backends that answer at an address. The steady client takes some of their turns. */
    async function usedAt(ip: string, ...words: string[]): Promise<string> {
      const args = ["-sm5", "-w", " ", ...words, `http://${ip}/t2/[1-36]`];
      const { stdout } = await site.lab.client.run("curl", args);
      return [...new Set(stdout.trim().split(" "))].sort().join(" ");
    }

    async function untilBothUse(ports: string): Promise<void> {
      for (const ip of HOST_IPS)
        await untilTrue(`${ip} uses ${ports}`, async () => (await usedAt(ip)) === ports);
    }

    suiteSetup(async () => {
      site = await openSite(server);
      outside = site.lab.client.spawn("node", ["-e", OUTSIDE]);
      assert.ok(outside.stdout);
      createInterface({ input: outside.stdout }).on("line", (line) => lines.push(line));
      await tell("begin");
      await must(site.first, `cat >${site.tenantFile("t2")}; ${DEPLOY}`, TENANTS[server]);
    });
    suiteTeardown(async () => {
      outside?.stdin?.end();
      await site?.close();
    });
    startEachTestSettled(() => site);

    if (server === "apache") {
      test("the lines that httpd needs are deployed only on request, and alone", async () => {
        const line = `lbctl backend drain ${at(8091)}`;
        const said = await site.first.run("sh", ["-c", line]);
        assert.deepEqual([said.status, /SetHandler balancer-manager/.test(said.stderr)], [2, true]);
        const t1 = site.tenantFile("t1");
        await must(site.first, `echo '# unfinished' >>${t1}`);
        assert.match((await site.first.run("sh", ["-c", `${line} --yes`])).stderr, /other changes/);
        await must(
          site.first,
          `sed -i /unfinished/d ${t1}; ${line} --yes; lbctl backend enable ${at(8091)}`,
        );
        const page = await must(site.second, "curl -s http://127.0.0.1/lb-cluster-backends");
        assert.doesNotMatch(page, /nonce/);
      });

      test("a balancer that is defined a second time is not deployed", async () => {
        const copy = site.tenantFile("t3");
        await refused(
          site.first,
          `sed s,/t2/\\ ,/t3/\\ ,\\;/8093/d ${site.tenantFile("t2")} >${copy}; ${DEPLOY}`,
          {
            status: 1,
            says: ["balancer://t2 more than once", "t3.conf:2"],
          },
        );
        await must(site.first, `${DEPLOY} --force && echo '# more' >>${copy} && ${DEPLOY}`);
        await must(site.first, `rm ${copy}; ${DEPLOY}`);
      });
    }

    test("a drain keeps sticky sessions, and --wait waits for open requests", async () => {
      const [, standby] = await byRole(site);
      await must(standby, `lbctl backend drain ${at(8091)}`);
      for (const ip of HOST_IPS) {
        assert.deepEqual(
          [await usedAt(ip), await usedAt(ip, "-b", "ROUTE=.8091")],
          ["8092 8093", "8091"],
        );
      }
      const from = lines.length;
      const held = site.lab.client.run("curl", [
        "-sf",
        "-b",
        "ROUTE=.8091",
        `http://${VIRTUAL_IP}/t2/hold`,
      ]);
      await untilTrue("it is held", () =>
        since(from, "got 8091").some((line) => line.includes("hold")),
      );
      const late = await standby.run("lbctl", ["backend", "disable", at(8091), "--wait=1"]);
      assert.equal(late.status, 1);
      assert.match(late.stderr, /^Waiting: .* has 1 open .*\nError: .* still has 1 open .*\n$/);
      await tell("release");
      await must(standby, `lbctl backend disable ${at(8091)} --wait`);
      assert.equal((await held).status, 0);
      await must(standby, `lbctl backend enable ${at(8091)}`);
    });

    test("in a rolling restart with a crash, no client reaches a disabled backend", async () => {
      for (const port of PORTS) {
        const [active, standby] = await byRole(site);
        const before = await tell("next");
        await must(
          active,
          `lbctl backend drain ${at(port)}; lbctl backend disable ${at(port)} --wait`,
        );
        const from = await tell(`stop ${port}`);
        await tell(`start ${port}`);
        if (port === PORTS[1]) {
          await active.crash();
          await untilStatus(standby, "it serves", ({ resources }) =>
            resources.some(({ id, nodes }) => id === "virtual_ip" && nodes.includes(standby.name)),
          );
          await untilAnswers();
          await active.boot();
          await must(active, "lbctl cluster start");
          await untilStatus(
            standby,
            "both servers run",
            ({ resources, pending }) =>
              pending.length === 0 && resources.every(({ role }) => role === "Started"),
          );
        }
        await untilAnswers();
        const strays = since(from, `got ${port}`);
        const answers = since(before, "answer");
        const failed = answers.filter((line) => line !== "answer 200");
        const lost = `${failed.length} of ${answers.length} requests failed`;
        console.log(`      ${port}: got ${strays.length} while disabled; ${lost}`);
        assert.deepEqual(
          strays.filter((line) => line.includes("client")),
          [],
        );
        // Only the crash may cost requests, and their timeouts may come in the next round.
        const excused = port === PORTS[0] ? [] : failed.filter((line) => line === "answer none");
        assert.deepEqual(failed, excused);
        await untilBothUse(PORTS.filter((one) => one !== port).join(" "));
        await must(standby, `lbctl backend enable ${at(port)}`);
        for (const ip of HOST_IPS) assert.equal(await usedAt(ip), PORTS.join(" "));
      }
    });

    test("the state survives a move, deployments, a reload, a restart and a kill", async () => {
      await must(site.first, `lbctl backend disable ${at(8092)}`);
      const pidsOn = (host: Host) =>
        server === "apache" ? httpdPids(host) : pidsOf(host, "haproxy");
      const replace = async (host: Host, act: (pids: number[]) => unknown): Promise<void> => {
        const pids = pidsOn(host);
        await act(pids);
        await untilTrue("it has a new process", () =>
          pidsOn(host).some((pid) => !pids.includes(pid)),
        );
      };
      const signal =
        server === "apache"
          ? "-USR1 $(cat /run/httpd/httpd.pid)"
          : "-USR2 $(pgrep -o --ns $$ -x haproxy)";
      const steps: Readonly<Record<string, (active: Host) => Promise<unknown>>> = {
        move: (host) =>
          must(
            host,
            `lbctl node standby ${host.name} --wait; lbctl node unstandby ${host.name} --wait`,
          ),
        deployment: (host) => must(host, `echo '# a comment' >>${site.main}; ${DEPLOY}`),
        "deployment from a folder": (host) =>
          must(
            host,
            `mkdir -p /var/tmp/site; cd /var/tmp/site; cp --parents ${site.tenantFile("t2")} .
            echo '# from a folder' >>.${site.tenantFile("t2")}; ${DEPLOY} --from . --prune`,
          ),
        "reload by a signal": (host) => replace(host, () => must(host, `kill ${signal}`)),
        restart: (host) => must(host, "lbctl resource restart webserver --wait"),
        kill: (host) => replace(host, (pids) => pids.map((pid) => killQuietly(pid))),
      };
      for (const [name, step] of Object.entries(steps)) {
        const from = await tell(name);
        await step((await byRole(site))[0]);
        await untilAnswers();
        await untilBothUse("8091 8093");
        const times = since(from, "got 8092").map((line) => Number(line.split(" ").at(-1)));
        const spanMs = (times.at(-1) ?? 0) - (times[0] ?? 0);
        console.log(`      ${name}: it got ${times.length} requests within ${spanMs} ms`);
      }
      await untilStatus(site.second, "it is named", ({ findings }) =>
        findings.some(({ code, text }) => code === "backend-maintenance" && text.includes("8092")),
      );
      await must(site.second, `lbctl resource cleanup --wait; lbctl backend enable ${at(8092)}`);
    });

    test("one backend that is down is named on both hosts, until it is back", async () => {
      const isNamed = (wanted: boolean) => (host: Host) =>
        untilStatus(host, `backend-down is ${wanted}`, ({ findings }) => {
          const named = findings.filter(
            ({ code, text }) => code === "backend-down" && text.includes("8093"),
          );
          // Either host may notice it first.
          const isOfBoth = named.some(({ text }) => /down for \S+ and /.test(text));
          return wanted ? isOfBoth : named.length === 0;
        });
      await tell("stop 8093");
      await Promise.all(site.lab.hosts.map(isNamed(true)));
      assert.match(
        await must(site.first, "lbctl status --full"),
        /t2( \(\/t2\/\))?: .*:8092, .*:8093 \(down\)/,
      );
      const { backends } = await listOn(site.first);
      const states = backends
        .find(({ address }) => address === at(8093))
        ?.hosts.map(({ state, health }) => `${state} ${health}`);
      assert.deepEqual(states, ["enabled down", "enabled down"]);
      const readDown = async () =>
        (await must(site.second, "lbctl metrics")).match(/^lb_cluster_backend_down\{.*/gm) ?? [];
      const named = (await readDown()).map((line) =>
        /(\d{4})",node="(.+)"\} 1$/.exec(line)?.slice(1),
      );
      assert.deepEqual(named.toSorted(), [
        ["8093", site.first.name],
        ["8093", site.second.name],
      ]);
      const last = await site.first.run("lbctl", ["backend", "disable", at(8091), at(8092)]);
      assert.deepEqual(
        [last.status, /t2 would have no working backend/.test(last.stderr)],
        [2, true],
      );
      await tell("start 8093");
      await Promise.all(site.lab.hosts.map(isNamed(false)));
      await untilTrue("no backend is down", async () => (await readDown()).length === 0);
    });
  });
}

suite("pair: the backends of nginx", function () {
  this.timeout(600_000);
  let site: Site;
  suiteSetup(async () => {
    site = await openSite("nginx");
  });
  suiteTeardown(() => site?.close());

  test("they are listed, and an order says what to edit", async () => {
    await must(
      site.first,
      `sed -i 's/:8081;/& server ${MEMBER}:8083 down;/' ${site.main}; ${DEPLOY}`,
    );
    const { backends } = await listOn(site.second);
    assert.deepEqual(
      backends
        .filter(({ group }) => group === "pool")
        .map(({ paths, hosts }) => [...paths, ...hosts.map(({ state }) => state)]),
      [
        ["/t1/api/", "enabled", "enabled"],
        ["/t1/api/", "disabled", "disabled"],
      ],
    );
    await refused(site.first, `lbctl backend disable ${MEMBER}:8081`, {
      status: 2,
      says: ['Add "down" to /etc/nginx/nginx.conf:7'],
    });
  });
});
