/** The runtime state of a real HAProxy. It listens only on sockets in the test's folder. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { askSocket } from "../../../linux/web-checks/index.ts";
import { HAPROXY_AGENT } from "../../../resource-agents/haproxy/index.ts";
import { findReloadLosses, keepRuntime } from "../../../resource-agents/reload-losses.ts";
import { untilTrue } from "../../lab/pair/pair.ts";
import { exampleQueryContext } from "../../support/query-context.ts";

const CONFIG = `global
  maxconn 100
  default-path config
  stats socket FOLDER/admin level admin
  server-state-file FOLDER/state
  hard-stop-after 2m
defaults
  mode http
  balance roundrobin
  timeout connect 1s
  timeout client 1m
  timeout server 1m
frontend web
  bind FOLDER/web
  bind FOLDER/tls ssl crt FOLDER/site.pem
  stick-table type string size 100 store http_req_cnt
  acl banned hdr(user-agent) -i -f FOLDER/banned.acl evil
  acl guests src -u 70 10.0.0.1 10.1.0.0/16
  http-request track-sc0 path if { path /counted }
  http-request set-map(FOLDER/seen.map) %[path] 1 if { path /seen }
  http-request set-header seen %[path,map(FOLDER/seen.map)]
  http-request deny if banned guests || !{ ssl_fc } { sc_http_req_cnt(0) gt 10 } { hdr(x) -m found }
  http-request deny if METH_TRACE || { method PATCH }
  http-request deny if { path_reg \\.php$ ^/a\\ b } || { path -m end -- -x 'a b' }
  http-request set-header to %[req.hdr(host),map(sites.map)]
  http-request return status 200
  default_backend app
backend app
  server a 127.0.0.1:1 weight 5
  server b [::1]:1
  server c ipv4@127.0.0.1:+1
  server d FOLDER/nothing
  server e localhost:1
  server f 127.0.0.1
  server g ::1:1
  server-template slot 3-4 0.0.0.0:80 disabled
backend off
  disabled
  server a 127.0.0.1:1
backend restored
  load-server-state-from-file global
  server a 127.0.0.1:1
`;
const SITES = "# sites\r\n\r\n  shop \t app  \r\n #odd one two\nbare\nshop second\ncafé app";

suite("the runtime state of a real haproxy", function () {
  this.timeout(600_000);
  const { runtime } = HAPROXY_AGENT;
  let folder = "";
  const at = (name: string): string => join(folder, name);
  const context = () => {
    const parameters = { conffile: at("haproxy.cfg"), pidfile: at("pid"), envfiles: "/dev/null" };
    return exampleQueryContext(parameters, folder);
  };
  const send = (socket: string, text: string) =>
    askSocket({ path: at(socket) }, { text, timeoutMs: 60_000, until: "closed" });
  const tell = (command: string) => send("admin", `${command.replaceAll("FOLDER", folder)}\n`);
  const losses = async () =>
    (await findReloadLosses(HAPROXY_AGENT, context())).map(
      ({ kind, name }) => `${kind} ${name.replace(`${folder}/`, "")}`,
    );
  const reload = async () =>
    assert.equal((await HAPROXY_AGENT.reloadService?.(context()))?.reason, "");
  /** A file that is written in the moment of a start counts as read. */
  const edit = async (name: string, change: (text: string) => string) => {
    const { atWallMs = 0 } = (await HAPROXY_AGENT.describeLoaded?.(context())) ?? {};
    await untilTrue("the start is past", () => Date.now() > atWallMs + 200);
    writeFileSync(at(name), change(readFileSync(at(name), "utf8")));
  };

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-runtime-"));
    const files = {
      "haproxy.cfg": CONFIG.replaceAll("FOLDER", folder),
      "sites.map": SITES,
      "banned.acl": "\uFEFF# bots\n\tbad bot \r\n",
      "seen.map": "",
      "site.pem": newPem(),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
    assert.equal((await HAPROXY_AGENT.start(context())).reason, "");
    assert.deepEqual(await losses(), []);
  });
  teardown(async () => {
    await HAPROXY_AGENT.stop(context());
    rmSync(folder, { recursive: true });
  });

  for (const [command, name] of [
    ["set map sites.map shop restored", "sites.map"],
    ["clear map sites.map", "sites.map"],
    ["add acl FOLDER/banned.acl worse", "banned.acl"],
    ["del acl #70 10.0.0.1", "inline-acls"],
    ["set weight app/a 0", "weights"],
    ["set server app/a addr 127.0.0.2", "servers"],
    ["set server app/slot3 state ready", "servers"],
    ["experimental-mode on; add server app/new 127.0.0.1:2", "servers"],
  ] as const) {
    test(`a reload loses "${command}"`, async () => {
      await tell(command);
      assert.deepEqual(await losses(), [`runtime ${name}`]);
      await reload();
      assert.deepEqual(await losses(), []);
    });
  }

  test("a reload loses a certificate that only the socket has replaced", async () => {
    await tell(`set ssl cert FOLDER/site.pem <<\n${newPem()}`);
    await tell("commit ssl cert FOLDER/site.pem");
    assert.deepEqual(await losses(), ["runtime site.pem"]);
  });

  test("a new certificate is loaded through the socket, and costs no runtime change", async () => {
    await tell("add acl FOLDER/banned.acl worse");
    await edit("site.pem", () => `a comment\r\n\r\n${newPem().replaceAll("\n", "\r\n")}`);
    assert.deepEqual(await losses(), ["edit site.pem", "runtime banned.acl"]);
    assert.equal(await runtime?.commitCertificates?.(context(), [at("site.pem")]), 1);
    assert.deepEqual(await losses(), ["runtime banned.acl"]);
  });

  test("a reload for a certificate keeps the runtime changes that can be copied", async () => {
    await tell("add acl FOLDER/banned.acl worse; set weight app/a 0");
    const { lost } = await keepRuntime(
      HAPROXY_AGENT,
      context,
      [at("banned.acl"), "weights"],
      reload,
    );
    assert.deepEqual([lost, await losses()], [[], ["runtime banned.acl", "runtime weights"]]);
  });

  test("maintenance and weights in the state file are restored, and are no loss", async () => {
    await tell("set server app/a state maint; set weight restored/a 7");
    assert.deepEqual(await losses(), []);
    await reload();
    assert.deepEqual(await runtime?.readEntries?.(context(), "weights"), [["restored/a", "7"]]);
  });

  test("what traffic has written is a loss of its own kind", async () => {
    for (const path of ["/seen", "/counted"]) await send("web", `GET ${path} HTTP/1.0\r\n\r\n`);
    assert.deepEqual(await losses(), ["traffic seen.map", "traffic table/web"]);
  });

  test("an edit is no runtime change, and hides none", async () => {
    await edit("sites.map", (text) => `${text}\nnew app\n`);
    await edit(
      "haproxy.cfg",
      (text) => `\n${text.replace("10.0.0.1", "10.0.0.2")}  server b 127.0.0.1:2\n`,
    );
    const edits = ["edit haproxy.cfg", "edit sites.map"];
    assert.deepEqual(await losses(), edits);
    await tell("add map sites.map other app");
    assert.deepEqual(await losses(), [...edits, "runtime sites.map"]);
  });

  test("a removed file is no runtime change", async () => {
    rmSync(at("sites.map"));
    assert.ok(!(await losses()).includes("runtime sites.map"));
  });

  test("a reload loses a disabled frontend", async () => {
    await tell("disable frontend web");
    assert.deepEqual(await losses(), ["runtime frontends"]);
  });

  test("a change in both the file and the server is neither", async () => {
    await edit("sites.map", (text) => `new app\n${text}`);
    await tell("add map sites.map new app");
    assert.deepEqual(await losses(), []);
  });

  test("a new order of a file's lines is an edit", async () => {
    await edit("sites.map", (text) => `bare\n${text.replace("bare\n", "")}`);
    assert.deepEqual(await losses(), ["edit sites.map"]);
  });

  test("a long list is read, and one past the limit is unknown", async () => {
    const lines = Array.from({ length: 15_000 }, (_, number) => `bot${number}\n`).join("");
    for (const expected of [[], ["unknown banned.acl"]]) {
      appendFileSync(at("banned.acl"), lines);
      await reload();
      assert.deepEqual(await losses(), expected);
    }
  });

  test("copied entries stay text, and a refused copy changes nothing", async () => {
    const read = (name: string) => runtime?.readEntries?.(context(), name);
    for (const [name, entries] of [
      [
        at("sites.map"),
        [
          ["café", "a; clear map sites.map"],
          ["^a\\.b", "two words <<"],
        ],
      ],
      [at("banned.acl"), [["Mozilla/5.0 (X11; Linux)", ""]]],
      ["weights", [["app/a", "0"]]],
      ["weights", [["app/b", "9"]]],
    ] as const) {
      assert.equal(await runtime?.writeEntries?.(context(), name, entries), null);
      assert.deepEqual(await read(name), entries);
    }
    const refusal = await runtime?.writeEntries?.(context(), "weights", [["app/none", "1"]]);
    assert.match(refusal ?? "", /No such server/);
    assert.deepEqual(await read("weights"), [["app/b", "9"]]);
  });

  test("hard-stop-after is the shutdown timeout", async () => {
    assert.equal((await runtime?.findShutdownTimeout?.(context()))?.ms, 120_000);
  });
});

function newPem(): string {
  const words =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop -keyout -";
  return execFileSync("openssl", words.split(" "), { encoding: "utf8", stdio: "pipe" });
}
