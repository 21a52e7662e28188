/**
 * Beside a server others of its program run: tests of its configuration, prints of its version.
 * Each of them hangs here at its first word, as one does that waits for the name service.
 */
import assert from "node:assert/strict";
import { basename, join } from "node:path";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { writeHaproxyConfig } from "./haproxy-files.ts";
import { TestHost } from "./host.ts";
import { HTTPD, writeHttpdConfig } from "./httpd.ts";
import { writeNginxConfig } from "./nginx-files.ts";
import { endAll, isRunning, processesOf, startMuted, until } from "./server-children.ts";

const PORT = 18480;

/** A server that the agent runs, and command lines of its program that are not the server. */
interface Case {
  readonly agent: string;
  readonly program: string;
  readonly write: (folder: string) => {
    readonly parameters: Record<string, string>;
    readonly configFile: string;
  };
  readonly asking: (configFile: string) => readonly (readonly string[])[];
}

const CASES: readonly Case[] = [
  {
    agent: "ocf:heartbeat:apache",
    program: basename(HTTPD),
    write: (folder) => writeHttpdConfig(folder, { port: PORT }),
    asking: (file) => [
      ["-f", file, "-t"],
      ["-f", file, "-k", "start", "-S"],
      ["-f", file, "-D", "DUMP_MODULES"],
      ["-tf", file],
    ],
  },
  {
    agent: "ocf:heartbeat:nginx",
    program: "nginx",
    write: (folder) => writeNginxConfig(folder, { port: PORT }),
    asking: (file) => [
      ["-c", file, "-t"],
      ["-T", "-c", file],
    ],
  },
  {
    agent: "ocf:lb:haproxy",
    program: "haproxy",
    write: (folder) => {
      const web = writeHaproxyConfig(folder, { port: PORT });
      return { ...web, configFile: `${web.configFile} ${join(folder, "conf.d")}` };
    },
    asking: (files) => {
      const given = files.split(" ").flatMap((file) => ["-f", file]);
      return [
        ["-W", ...given, "-c"],
        [...given, "-vv"],
      ];
    },
  },
];

const PROGRAMS = CASES.map(({ program }) => program);

suite("a process that only tests or prints is never the server", function () {
  this.timeout(600_000);
  let host: TestHost;
  let number = 0;
  suiteSetup(() => {
    host = new TestHost();
  });
  suiteTeardown(() => host?.close());
  setup(() => {
    number += 1;
  });
  teardown(() => endAll(host, PROGRAMS, PORT));

  for (const { agent, program, write, asking } of CASES) {
    for (const [index, words] of asking("FILE").entries()) {
      test(`${program} ${words.join(" ")}`, async () => {
        const { parameters, configFile } = write(join(host.folder, `${program}${number}`));
        const asked = asking(configFile)[index] ?? [];
        const pid = startMuted(host, [program, ...asked]);
        await until(() => processesOf(host, program).includes(pid));
        const act = (action: string) => host.act(agent, action, { parameters });
        const succeeds = async (action: string) => {
          const { status, reason } = await act(action);
          assert.deepEqual([status, reason], [0, ""], action);
        };
        assert.equal((await act("monitor")).status, 7);
        assert.deepEqual((await act("watches")).watches, []);
        await succeeds("start");
        const [watch] = (await act("watches")).watches;
        assert.notDeepEqual(watch, { kind: "process", pid });
        await succeeds("monitor");
        await succeeds("stop");
        assert.equal((await act("monitor")).status, 7);
        assert.ok(isRunning(pid), "it was signalled");
      });
    }
  }
});
