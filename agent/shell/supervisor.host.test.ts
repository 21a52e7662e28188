import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";

import { isSupervised, Supervisor, watchdogIntervalMs } from "./supervisor.ts";

/** Stands where systemd does: binds the socket and prints every datagram as one line. */
const LISTENER = `
socket(S, AF_UNIX, SOCK_DGRAM, 0) or die; bind(S, sockaddr_un($ARGV[0])) or die;
$| = 1; print "listening\\n";
while (defined recv(S, $text, 4096, 0)) { $text =~ s/\\n/|/g; print "$text\\n"; }
`;

const isSign = (line: string): boolean => line.split("|").includes("WATCHDOG=1");

suite("supervisor", () => {
  const rows = [
    [{}, null],
    [{ NOTIFY_SOCKET: "/x" }, null],
    [{ NOTIFY_SOCKET: "/x", WATCHDOG_USEC: "10000000" }, 2000],
    [{ NOTIFY_SOCKET: "/x", WATCHDOG_USEC: "10000000", WATCHDOG_PID: "7" }, 2000],
    [{ NOTIFY_SOCKET: "/x", WATCHDOG_USEC: "10000000", WATCHDOG_PID: "8" }, null],
    [{ NOTIFY_SOCKET: "", WATCHDOG_USEC: "10000000" }, null],
    [{ NOTIFY_SOCKET: "/x", WATCHDOG_USEC: "soon" }, null],
    [{ NOTIFY_SOCKET: "/x", WATCHDOG_USEC: "0" }, null],
  ] as const;
  for (const [environment, expected] of rows) {
    test(`${JSON.stringify(environment)}: a sign of life each ${expected} ms`, () => {
      assert.equal(watchdogIntervalMs(environment, 7), expected);
    });
  }

  test("supervised is who has a socket", () => {
    assert.deepEqual([{}, { NOTIFY_SOCKET: "" }, { NOTIFY_SOCKET: "@x" }].map(isSupervised), [
      false,
      false,
      true,
    ]);
  });

  test("without a socket nothing happens", async () => {
    const logged: string[] = [];
    const log = ({ event }: { event: string }) => logged.push(event);
    const supervisor = new Supervisor({ environment: {}, isWell: () => true, log });
    supervisor.ready("up");
    supervisor.status("well");
    await supervisor.stopping();
    supervisor.close();
    assert.deepEqual(logged, []);
  });

  suite("with a listener in place of systemd", () => {
    let folder: string;
    let listener: ChildProcess;
    let heard: string[];
    let supervisor: Supervisor | undefined;

    setup(async function () {
      this.timeout(600_000);
      folder = mkdtempSync(join(tmpdir(), "lbt-notify-"));
      heard = [];
      const args = ["-MSocket", "-e", LISTENER, join(folder, "notify")];
      listener = spawn("perl", args, { stdio: ["ignore", "pipe", "inherit"] });
      listener.stdout?.on("data", (text: Buffer) =>
        heard.push(...text.toString("utf8").trim().split("\n")),
      );
      while (heard[0] !== "listening") await sleep(5);
      heard.length = 0;
    });

    teardown(() => {
      supervisor?.close();
      listener.kill("SIGKILL");
      rmSync(folder, { recursive: true });
    });

    test("ready, status, signs of life and the end are told in order", async function () {
      this.timeout(600_000);
      let isWell = true;
      supervisor = new Supervisor({
        environment: { NOTIFY_SOCKET: join(folder, "notify"), WATCHDOG_USEC: "200000" },
        isWell: () => isWell,
        log: ({ fields }) => heard.push(`log ${fields["reason"]}`),
      });
      supervisor.ready("all well");
      supervisor.status("all well");
      supervisor.status("peer\nlost");
      const signs = () => heard.filter(isSign).length;
      while (signs() < 3) await sleep(5);
      isWell = false;
      for (let before = -1; before !== signs(); await sleep(1000)) before = signs();
      await supervisor.stopping();
      supervisor.close();
      while (!heard.some((line) => line.startsWith("STOPPING"))) await sleep(5);
      const told = heard.filter((line) => line.includes("=") && !line.includes("WATCHDOG"));
      const words = told.filter((line) => !line.includes("BARRIER"));
      assert.deepEqual(words, [
        "READY=1|STATUS=all well",
        "STATUS=peer lost",
        "STOPPING=1|STATUS=stopping",
      ]);
    });

    test("an overdue sign of life is sent as soon as the agent is well", async () => {
      const asked: number[] = [];
      supervisor = new Supervisor({
        environment: { NOTIFY_SOCKET: join(folder, "notify"), WATCHDOG_USEC: "10000000" },
        isWell: () => {
          // Timers expire in their order, however busy the host is.
          if (asked.length === 0) setTimeout(() => asked.push(-1), 900);
          return asked.push(asked.length) > 1;
        },
        log: () => {},
      });
      supervisor.ready("up");
      while (!heard.some(isSign)) await sleep(5);
      assert.deepEqual(asked.slice(0, 2), [0, 1]);
    }).timeout(600_000);

    test("signs of life need no new process, and a lost status is sent later", async () => {
      const logged: string[] = [];
      supervisor = new Supervisor({
        environment: { NOTIFY_SOCKET: join(folder, "notify"), WATCHDOG_USEC: "200000" },
        isWell: () => true,
        log: ({ event }) => logged.push(event),
      });
      supervisor.ready("up");
      while (!heard.includes("READY=1|STATUS=up")) await sleep(5);
      const path = process.env["PATH"];
      process.env["PATH"] = folder; // No program can be started from here on.
      try {
        supervisor.status("peer lost");
        while (logged.length === 0) await sleep(5);
        heard.length = 0;
        while (heard.filter(isSign).length < 3) await sleep(5);
      } finally {
        process.env["PATH"] = path;
      }
      while (!heard.includes("READY=1|STATUS=peer lost")) await sleep(5);
      assert.deepEqual(logged, ["notifyFailed"]);
    }).timeout(600_000);

    test("a socket that nobody listens on is said once", async function () {
      this.timeout(600_000);
      const logged: string[] = [];
      supervisor = new Supervisor({
        environment: { NOTIFY_SOCKET: join(folder, "nobody") },
        isWell: () => true,
        log: ({ event }) => logged.push(event),
      });
      supervisor.ready("up");
      supervisor.status("well");
      await supervisor.stopping();
      supervisor.close();
      assert.deepEqual(logged, ["notifyFailed"]);
    });
  });
});

suite("the end of an agent", () => {
  test("ends its helpers and a self-test under way, but not its guard", () => {
    const script = `
      const { spawn } = require("node:child_process");
      const { once } = require("node:events");
      const waiting = (name) => spawn(process.execPath, ["-e", "process.stdin.resume()", name]);
      const all = [spawn("sh"), waiting("/lib/lb-self-test.cjs"), waiting("/lib/lb-heartbeat.cjs")];
      import("./agent/shell/end-tools.ts").then(async ({ endTools }) => {
        endTools();
        for (const { stdin } of all) stdin.destroy();
        const ends = await Promise.all(all.map((child) => once(child, "exit")));
        console.log(JSON.stringify(ends.map(([, signal]) => signal)));
      });`;
    const words = ["--import=./scripts/typescript.mjs", "-e", script];
    const signals = JSON.parse(execFileSync(process.execPath, words, { encoding: "utf8" }));
    assert.deepEqual(signals, ["SIGKILL", "SIGKILL", null]);
  }).timeout(120_000);
});
