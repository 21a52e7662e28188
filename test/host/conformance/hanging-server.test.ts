import assert from "node:assert/strict";
import { join } from "node:path";
import { writeHaproxyConfig } from "./haproxy-files.ts";
import { type ActionOptions, SOON_MS, TestHost } from "./host.ts";
import { modulesLines, writeHttpdConfig } from "./httpd.ts";
import { writeNginxConfig } from "./nginx-files.ts";
import { processesOf, requestPage, signal, startSilentMember, until } from "./server-children.ts";

/** One of the balancers, with a page that its member answers when it is told to. */
interface Kind {
  readonly agent: string;
  readonly program: string;
  readonly port: number;
  /** True: while all of its workers wait for members, nobody is answered. */
  readonly isBlocked: boolean;
  /** The parameters that name a status page, and what stands on it. */
  readonly pageNames: readonly [url: string, regex: string];
  /** Writes its configuration; the parameters for its agent. */
  readonly write: (folder: string, port: number) => Record<string, string>;
}

/** Two requests at once: then all of its workers wait for the member. */
const SMALL_HTTPD = `
  ServerLimit 1
  StartServers 1
  ThreadsPerChild 2
  MinSpareThreads 1
  MaxSpareThreads 2
  MaxRequestWorkers 2
  AsyncRequestWorkerFactor 1`;

const KINDS: readonly [Kind, ...Kind[]] = [
  {
    agent: "ocf:heartbeat:apache",
    program: "apache2",
    port: 18480,
    isBlocked: true,
    pageNames: ["statusurl", "testregex"],
    write: (folder, port) => {
      const modules = modulesLines("proxy", "proxy_http");
      const more = `${modules}${SMALL_HTTPD}\nProxyPass /parked http://127.0.0.1:${port + 1}/`;
      return writeHttpdConfig(folder, { port, more }).parameters;
    },
  },
  {
    agent: "ocf:heartbeat:nginx",
    program: "nginx",
    port: 18490,
    isBlocked: false,
    pageNames: ["status10url", "status10regex"],
    write: (folder, port) => writeNginxConfig(folder, { port }).parameters,
  },
  {
    agent: "ocf:lb:haproxy",
    program: "haproxy",
    port: 18500,
    isBlocked: false,
    pageNames: ["statusurl", "testregex"],
    write: (folder, port) => {
      return writeHaproxyConfig(folder, { port }).parameters;
    },
  },
];

suite("a server that accepts and does not answer", function () {
  this.timeout(600_000);
  let host: TestHost;
  suiteSetup(() => {
    host = new TestHost();
  });
  suiteTeardown(() => host?.close());

  test("httpd without a given status page: no answer in time is a failure", async () => {
    const [{ agent, program, port, write }] = KINDS;
    const { statusurl: _, ...parameters } = write(join(host.folder, "no-page"), port);
    const member = await startSilentMember(host, port + 1);
    try {
      assert.equal((await host.act(agent, "start", { parameters })).status, 0);
      const url = `http://127.0.0.1:${port}/parked`;
      const pages = [requestPage(host, url), requestPage(host, url)];
      await until(() => member.text().includes("asked\nasked"));
      const { status, reason } = await host.act(agent, "monitor", { parameters, timeoutMs: 4000 });
      assert.equal(status, 1);
      assert.match(reason, /^port 18480: no answer within \d+ ms/);
      for (const pid of processesOf(host, program)) signal(pid, "SIGKILL");
      await Promise.all(pages);
    } finally {
      member.child.kill("SIGKILL");
      for (const pid of processesOf(host, program)) signal(pid, "SIGKILL");
    }
  });

  for (const { agent, program, port, isBlocked, pageNames, write } of KINDS) {
    const processes = (): number[] => processesOf(host, program);
    const begin = async (name: string, more: Record<string, string> = {}) => {
      const parameters = { ...write(join(host.folder, `${program}-${name}`), port), ...more };
      const act = (action: string, options: ActionOptions = {}) =>
        host.act(agent, action, { parameters, timeoutMs: 60_000, ...options });
      const started = await act("start");
      assert.deepEqual([started.status, started.reason], [0, ""]);
      return act;
    };
    const end = (): void => {
      for (const pid of processes()) signal(pid, "SIGKILL");
    };

    test(`${program}: fails before its limit, and ends without its grace`, async () => {
      const act = await begin("stopped", { graceful_stop_timeout: "50s" });
      try {
        // Twice: the first time the main process may just have started another one.
        for (const _round of [1, 2]) for (const pid of processes()) signal(pid, "SIGSTOP");
        const { status, reason, tookMs } = await act("monitor");
        assert.equal(status, 1);
        assert.match(reason, /no answer, and (?:none of its \d+ processes|its processes \d+)/);
        // A page may take 10 s.
        assert.ok(tookMs < SOON_MS, `the monitor took ${tookMs} ms`);
        const stopped = await act("stop");
        assert.deepEqual([stopped.status, stopped.reason], [0, ""]);
        assert.ok(stopped.tookMs < SOON_MS, `the stop took ${stopped.tookMs} ms`);
        assert.deepEqual(processes(), []);
      } finally {
        end();
      }
    });

    test(`${program}: ends without its grace once it was found to hang`, async () => {
      const act = await begin("hung", { graceful_stop_timeout: "50s" });
      const member = await startSilentMember(host, port + 1);
      try {
        const page = requestPage(host, `http://127.0.0.1:${port}/parked`);
        await until(() => member.text().includes("asked"));
        const { status, reason, tookMs } = await act("stop", { followsHang: true });
        assert.deepEqual([status, reason], [0, ""]);
        assert.ok(tookMs < SOON_MS, `the stop took ${tookMs} ms`);
        assert.deepEqual(processes(), []);
        assert.equal(await page, "cut");
      } finally {
        member.child.kill("SIGKILL");
        end();
      }
    });

    test(`${program}: passes with a status page that comes from a slow member`, async () => {
      const act = await begin("slow-page");
      const member = await startSilentMember(host, port + 1);
      try {
        const [url, regex] = pageNames;
        const more = { [url]: `http://127.0.0.1:${port}/parked`, [regex]: "late" };
        const parameters = { ...write(join(host.folder, `${program}-slow-page`), port), ...more };
        const monitored = act("monitor", { parameters });
        await until(() => member.text().includes("asked"));
        setTimeout(() => member.answer(), 4000);
        const { status, reason } = await monitored;
        assert.deepEqual([status, reason], [0, ""]);
      } finally {
        member.child.kill("SIGKILL");
        end();
      }
    });

    test(`${program}: passes while all that it can do is wait for a member`, async () => {
      const act = await begin("parked");
      const member = await startSilentMember(host, port + 1);
      try {
        const url = `http://127.0.0.1:${port}/parked`;
        const pages = [requestPage(host, url), requestPage(host, url)];
        await until(() => member.text().includes("asked\nasked"));
        let hasAnswered = false;
        setTimeout(() => {
          hasAnswered = true;
          member.answer();
        }, 4000);
        const { status, reason } = await act("monitor");
        assert.deepEqual([status, reason, hasAnswered], [0, "", isBlocked]);
        end();
        await Promise.all(pages);
      } finally {
        member.child.kill("SIGKILL");
        end();
      }
    });
  }
});
