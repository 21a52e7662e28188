import assert from "node:assert/strict";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { identifyServer, OCF_STATUS } from "../../../base/index.ts";
import type { CommandResult } from "../../../linux/command-result.ts";
import { exampleQueryContext } from "../../../test/support/query-context.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { pathsOf } from "../../server-process/site-path.ts";
import { forgetAwaitedFiles, setAwaitsFiles } from "./awaited-files.ts";
import { asTheUnit } from "./check-files.ts";
import { toServed } from "./describe-server.ts";
import { unitServerAgent } from "./index.ts";
import { findNamedPaths } from "./search-files.ts";
import { pickComplaint, pickErrors } from "./server-words.ts";
import { readSettings } from "./settings.ts";
import { parseUnitFacts } from "./unit-facts.ts";
import { listSitePaths } from "./unit-paths.ts";

const SHOWN = `Id=front.service
LoadState=loaded
ActiveState=inactive
SubState=dead
CanReload=no
MainPID=0
ExecStart={ path=/bin/sh ; argv[]=/bin/sh -f /etc/front/a.conf ; ignore_errors=no ; pid=0 }
FragmentPath=/etc/systemd/system/front.service
DropInPaths=/etc/systemd/system/front.service.d/a.conf /run/systemd/system/front.service.d/b.conf
`;

suite("a unit that is a server", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-unit-server-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  /** A mock answers for systemd and its journal. Other programs are run. */
  function open(parameters: Record<string, string>, shown = SHOWN, journal = "") {
    const real = exampleQueryContext(parameters, folder);
    const calls: string[] = [];
    const run: ResourceAgentContext["run"] = async (command, words, options) => {
      calls.push([command, ...words].join(" "));
      const said = (stdout: string): CommandResult => ({
        kind: "exited",
        status: 0,
        stdout,
        stderr: "",
      });
      if (command === "systemctl") return said(words[0] === "show" ? shown : "");
      return command === "journalctl" ? said(journal) : real.run(command, words, options);
    };
    return { agent: unitServerAgent("front"), context: { ...real, run }, calls };
  }

  test("only the parameter ports makes one, and only of a service without a built-in agent", () => {
    const is = (type: string, ports = "80", standard = "systemd") =>
      identifyServer({ agent: { standard, type }, parameters: { ports } })?.kind === "unit";
    assert.deepEqual([is("front"), is("front@a.service"), is("haproxy@edge")], [true, true, true]);
    assert.ok(
      ![is("front", ""), is("nginx"), is("front.socket"), is("a", "80", "lsb")].includes(true),
    );
  });

  test("a plain unit has no files and no listeners", async () => {
    const { agent, context } = open({});
    assert.equal(await agent.describeFiles?.(context), null);
    assert.equal(await agent.describeServed?.(context), null);
    assert.equal((await agent.validate(context)).status, OCF_STATUS.ok);
  });

  for (const [parameters, reason] of [
    [{ ports: "80,443" }, /^ports "80,443": expected numbers/],
    [{ ports: "65536" }, /^ports "65536"/],
    [{ ports: "80", config: "a.conf" }, /^config "a.conf": expected a full path/],
    [{ ports: "80", pages: "https://a.example/" }, /^pages .* at one of the ports/],
    [{ ports: "80", check_command: "a 'b" }, /each quote to be closed/],
    [{ check_command: "true" }, /expected the parameter ports too/],
  ] as const) {
    test(`${JSON.stringify(parameters)} is refused`, async () => {
      const { agent, context } = open(parameters);
      const result = await agent.validate(context);
      assert.equal(result.status, OCF_STATUS.notConfigured);
      assert.match(result.reason, reason);
    });
  }

  test("the check gets its words as arguments, and no shell reads them", async () => {
    const [script, got] = [join(folder, "check"), join(folder, "got")];
    const text = `#!/bin/sh\nprintf '%s\\n' "$@" >${got}; echo 'line 3: bad' >&2; exit 1\n`;
    writeFileSync(script, text, { mode: 0o755 });
    const { agent, context } = open({
      ports: "80",
      check_command: `${script} '$(id) a' ; $HOME *`,
    });
    assert.deepEqual(await agent.validate(context), {
      status: OCF_STATUS.notInstalled,
      reason: "check_command check: line 3: bad",
    });
    assert.equal(readFileSync(got, "utf8"), "$(id) a\n;\n$HOME\n*\n");
  });

  test("the check runs as the unit's user, in its folder and with its variables", () => {
    const more = 'User=root\nGroup=web\nWorkingDirectory=/srv/a\nEnvironment=A=b=c "D=e f"\n';
    const { words, environment } = asTheUnit(parseUnitFacts(SHOWN + more), ["check"]);
    assert.equal(
      words.join(" "),
      "--chdir=/srv/a -- setpriv --reuid=0 --regid=web --init-groups -- check",
    );
    assert.deepEqual([environment["A"], environment["D"]], ["b=c", "e f"]);
  });

  test("a start that fails has the server's own words", async () => {
    const { agent, context } = open({ ports: "80" }, SHOWN, "TOKEN=secret\nbad token in line 3\n");
    const { reason } = await agent.start(context);
    assert.equal(reason, "front.service did not start: bad token in line 3");
  });

  test("a start has systemd read a unit that a deployment has changed", async () => {
    const { agent, context, calls } = open({ ports: "80" }, `${SHOWN}NeedDaemonReload=yes\n`);
    await agent.start(context);
    const at = (start: string) => calls.findIndex((call) => call.startsWith(`systemctl ${start}`));
    assert.ok(at("daemon-reload") >= 0 && at("daemon-reload") < at("start"));
  });

  for (const [state, reason] of [
    ["ActiveState=active", /listens on no port for clients, expected 80/],
    ["ActiveState=activating\nSubState=auto-restart", /auto-restart/],
    ["ActiveState=deactivating", /deactivating/],
  ] as const) {
    test(`the monitor fails without a wait for systemd: ${state.split("\n").at(-1)}`, async () => {
      const { agent, context } = open({ ports: "80" }, `${state}\n${SHOWN}`);
      const result = await agent.monitor({ ...context, isProbe: false });
      assert.equal(result.status, OCF_STATUS.error);
      assert.match(result.reason, reason);
    });
  }

  test("a host without the program or a file of config is not ready", async () => {
    const problemOf = async (parameters: Record<string, string>, shown = SHOWN) => {
      const { agent, context } = open({ ports: "1", ...parameters }, shown);
      const found = (await agent.checkReadiness?.(context)) ?? [];
      return found.find(({ severity }) => severity === "blocks")?.problem ?? "";
    };
    assert.equal(await problemOf({}), "");
    assert.match(
      await problemOf({}, SHOWN.replace("=/bin/sh", "=/no/front")),
      /^program \/no\/front/,
    );
    assert.match(await problemOf({ config: "/no/a.conf" }), /^\/no\/a.conf: not found/);
  });

  test("a change of its unit needs a restart, as does any without a reload", async () => {
    const rules = async (shown: string) => {
      const { agent, context } = open({ ports: "80", deploy_restart: "false" }, shown);
      const { needsRestart, isReadAtStart } = (await agent.describeFiles?.(context)) ?? {};
      const paths = ["/etc/systemd/system/front.service.d/new.conf", "/etc/front/a.conf"];
      return [needsRestart?.("", ""), ...paths.map((path) => isReadAtStart?.(path))];
    };
    assert.deepEqual(await rules(SHOWN), [true, true, false]);
    assert.deepEqual(await rules(`CanReload=yes\n${SHOWN}`), [false, true, false]);
  });

  test("without deploy_restart only a reload by the server's own program is trusted", async () => {
    const restarts = async (program: string, reloader: string) => {
      const lines = [`ExecStart={ path=${program} ; argv`, `ExecReload={ path=${reloader} ; argv`];
      const { agent, context } = open(
        { ports: "80" },
        `CanReload=yes\n${lines.join("\n")}\n${SHOWN}`,
      );
      return (await agent.describeFiles?.(context))?.isReadAtStart?.("/etc/front/a.conf");
    };
    assert.equal(await restarts("/usr/sbin/dnsmasq", "/bin/kill"), true);
    assert.equal(await restarts("/etc/init.d/front", "/etc/init.d/front"), true);
    assert.equal(await restarts("/usr/bin/caddy", "/usr/bin/caddy"), false);
  });

  test("with deploy_restart every file needs a restart, except the pages", async () => {
    const file = join(folder, "a.conf");
    writeFileSync(file, "root /srv/shop\n");
    const parameters = { ports: "80", config: file, deploy_restart: "true" };
    const { agent, context } = open(parameters, `CanReload=yes\n${SHOWN}`);
    const { isReadAtStart } = (await agent.describeFiles?.(context)) ?? {};
    const paths = [file, "/opt/front/lib/a.js", "/srv/shop/index.html"];
    assert.deepEqual(
      paths.map((path) => isReadAtStart?.(path)),
      [true, true, false],
    );
  });

  test("it does not start on a joining host before its files have arrived", async () => {
    const { agent, context, calls } = open({ ports: "80" });
    setAwaitsFiles(folder, "web:0", true);
    assert.deepEqual([(await agent.start(context)).status, calls], [OCF_STATUS.notInstalled, []]);
    setAwaitsFiles(folder, "web", false);
    await agent.start(context);
    assert.ok(calls.some((call) => call.startsWith("systemctl start")));
  });

  test("the marks of an interrupted join hold up no later cluster", async () => {
    const { agent, context, calls } = open({ ports: "80" });
    setAwaitsFiles(folder, "web", true);
    forgetAwaitedFiles(folder);
    await agent.start(context);
    assert.ok(calls.some((call) => call.startsWith("systemctl start")));
  });

  test("a start ends early if the unit is active without a process", async () => {
    const { agent, context } = open({ ports: "80" }, `ActiveState=active\n${SHOWN}`);
    assert.match((await agent.start(context)).reason, /has started no process/);
  });

  test("its socket unit starts with it, and stops before it", async () => {
    const { agent, context, calls } = open({ ports: "80" }, `${SHOWN}TriggeredBy=front.socket\n`);
    await agent.start(context);
    await agent.stop(context);
    assert.deepEqual(
      calls.flatMap(
        (call) => /^systemctl (start|stop) .*-- (.*)/.exec(call)?.slice(1).join(" ") ?? [],
      ),
      ["start front.socket front.service", "stop front.socket", "stop front.service"],
    );
  });

  for (const [end, hasFailed] of [
    ["ignore_errors=no ; pid=7 ; code=exited ; status=1", true],
    ["ignore_errors=no ; pid=7 ; code=killed ; status=9/KILL", true],
    ["ignore_errors=yes ; pid=7 ; code=exited ; status=1", false],
    ["ignore_errors=no ; pid=7 ; code=exited ; status=0", false],
    ["ignore_errors=no ; pid=0 ; code=(null) ; status=0/0", false],
  ] as const) {
    test(`without ReloadResult, a reload with ${end} has failed: ${hasFailed}`, () => {
      const line = `ExecReload={ path=/bin/a ; argv[]=/bin/a ; ${end} }`;
      assert.equal(parseUnitFacts(SHOWN + line).hasReloadFailed, hasFailed);
    });
  }

  test("every copied file is searched for paths, except sites that are switched off", () => {
    const files = {
      "front/main.conf": "import sites/*",
      "front/sites/deep/a": "root /srv/shop",
      "front/conf-available/b.conf": "root /srv/off",
      "front/sites/a.conf.bak": "root /srv/old",
      "front.env": "ROOT=/var/www/blog",
      "more/list": `include ${folder}/none/*.conf /etc/passw*/x ; key /etc/ssl/a.key`,
    };
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true, mode: 0o755 });
      writeFileSync(join(folder, name), text, { mode: 0o644 });
    }
    writeFileSync(join(folder, "more/upload"), "/srv/secret");
    chmodSync(join(folder, "more/upload"), 0o666);
    const config = `${folder}/front/main.conf ${folder}/front`;
    const parameters = { ports: "80", config, deploy_include: `${folder}/more` };
    const facts = parseUnitFacts(`${SHOWN}EnvironmentFiles=${folder}/front.env (ignore_errors=no)`);
    const paths = listSitePaths(facts, readSettings({ parameters }));
    assert.deepEqual(pathsOf(paths, "root").sort(), ["/srv/shop", "/var/www/blog"]);
    assert.ok(pathsOf(paths, "guessed").includes("/etc/ssl/a.key"));
  });

  test("URLs may be separated by commas too", () => {
    const parameters = { ports: "80", pages: "http://a.example/x,y,http://b.example/" };
    const { pages } = readSettings({ parameters });
    assert.deepEqual(
      pages.map(({ site, path }) => site + path),
      ["a.example/x,y", "b.example/"],
    );
  });

  test("its files are those of config and of its unit, without what lies in /run", () => {
    mkdirSync(join(folder, "front"));
    const file = join(folder, "front", "a.conf");
    writeFileSync(file, "key /etc/ssl/a.key # not /etc/ssl/old.key\nlog /var/log/front/a.log\n");
    const settings = readSettings({ parameters: { ports: "80", config: `${file} ${folder}` } });
    const paths = listSitePaths(parseUnitFacts(SHOWN), settings);
    assert.deepEqual(
      paths.map(({ role, path }) => `${role} ${path}`),
      [
        `config ${file}`,
        "unit /etc/systemd/system/front.service",
        "unit /etc/systemd/system/front.service.d/a.conf",
        "guessed /etc/ssl/a.key",
        "folder /var/log/front",
        "guessed /etc/front/a.conf",
      ],
    );
  });

  test("the paths of URLs are no files", () => {
    assert.deepEqual(findNamedPaths('to http://a.example/etc/b "/api/v1" /run/a/b /etc/a/*'), []);
  });

  test("a port speaks HTTP only if it has a page, and stands in while the server is down", () => {
    const parameters = { ports: "80 443 3306", pages: "http://127.0.0.1/ https://a.example/b?c" };
    const settings = readSettings({ parameters });
    assert.deepEqual(toServed([], settings).listeners, [
      { host: "*", port: 80, speaks: "http", pages: [{ site: "", path: "/", isChosen: true }] },
      {
        host: "*",
        port: 443,
        speaks: "https",
        pages: [{ site: "a.example", path: "/b?c", isChosen: true }],
      },
      { host: "*", port: 3306, speaks: "tcp", pages: [] },
    ]);
    assert.deepEqual(toServed([{ ip: "0.0.0.0", port: 8088 }], settings).listeners, [
      { host: "0.0.0.0", port: 8088, speaks: "tcp", pages: [] },
    ]);
  });

  test("routine lines, colours and variables are no complaint", () => {
    const output = [
      "API_TOKEN=a b",
      '{"level":"info","msg":"error pages are on"}',
      "\u001b[31mERR\u001b[0m cannot parse, see info",
      "in line 3",
    ].join("\n");
    assert.equal(pickComplaint(output), "ERR cannot parse, see info; in line 3");
    assert.equal(pickErrors(output), "ERR cannot parse, see info");
    const farewell = Array.from(
      { length: 9 },
      (_, at) => `process ${at} will not be started again, and ends`,
    );
    assert.equal(pickComplaint(["FATAL: bad line 3", ...farewell].join("\n")), "FATAL: bad line 3");
    assert.ok(pickComplaint("x".repeat(1_000_000)).length < 400);
  });
});
