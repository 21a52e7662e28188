import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { listPrimitives, renderProblem } from "../../agent/core/model/index.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { planResources, preferredNode, readOldFiles } from "./index.ts";

const CHECK = `vrrp_script runs {
  script "/usr/bin/killall -0 haproxy"
  interval 3
}
`;
const INSTANCE = `vrrp_instance web {
  state BACKUP
  interface eth0
  priority 110
  authentication {
    auth_pass hush
  }
  virtual_ipaddress {
    192.0.2.20/24
  }
  track_script {
    runs
  }
  notify_master "/bin/tell hush"
}
`;
const PLAIN = CHECK + INSTANCE;

const withLine = (line: string, text = PLAIN) => text.replace("  priority", `${line}\n  priority`);

suite("keepalived.conf", () => {
  let folder = "";

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-keepalived-"));
    mkdirSync(join(folder, "conf.d"));
    writeFileSync(join(folder, "conf.d/web.conf"), INSTANCE);
    writeFileSync(join(folder, "loop"), "include loop\n");
    writeFileSync(join(folder, "keepalived.conf"), PLAIN);
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  /** Imports on the node b of the nodes a and b. */
  function plan(...texts: readonly string[]) {
    const readIncluded = (file: string) => readFileSync(file, "utf8");
    const given = texts.map((text) => ({ file: join(folder, "given"), text, readIncluded }));
    const read = readOldFiles(given, 0);
    if (read.kind === "refused")
      return { cib: null, part: null, nodes: [], problems: read.problems };
    const host = {
      servers: ["haproxy"],
      hasScriptUser: false,
      readScript: () => "",
      isUnsafe: () => false,
    };
    const keepalived = { ...(read.files.keepalived ?? assert.fail()), host };
    return {
      ...planResources({ ...read.files, keepalived }, ["a", "b"], new Map(), "b"),
      nodes: read.files.cluster.nodes,
    };
  }

  test("an instance becomes its address, which needs a clone of the server", () => {
    const { cib, problems } = plan(PLAIN);
    assert.deepEqual(problems, []);
    assert.deepEqual(
      listPrimitives(cib ?? assert.fail()).map(({ id, agent, parameters }) => [
        id,
        agent.type,
        parameters,
      ]),
      [
        ["web", "IPaddr2", { ip: "192.0.2.20", cidr_netmask: "24", nic: "eth0" }],
        ["runs", "track", { script: "/usr/bin/killall -0 haproxy" }],
        ["haproxy", "haproxy", {}],
        [
          "notify-web",
          "notify",
          { ip: "192.0.2.20", master: "/bin/tell hush", tracks: "runs", nic: "eth0" },
        ],
      ],
    );
    assert.deepEqual(
      cib?.constraints.map(({ id }) => id),
      [
        "no-fault-web",
        "colocation-web-haproxy-clone",
        "order-haproxy-clone-web",
        "order-notify-web-clone-web",
      ],
    );
  });

  test("what is left out is named, without secrets", () => {
    const lines = plan(withLine("use_vmac")).part?.lines ?? [];
    assert.deepEqual(
      lines.filter(({ kind }) => kind === "dropped").map(({ subject }) => subject),
      ["web use_vmac", "web authentication"],
    );
    assert.doesNotMatch(JSON.stringify(lines), /hush/);
  });

  test("a sync group is one group, with the options of each address", () => {
    const inner = INSTANCE.replace("web", "inner").replace(
      "192.0.2.20/24",
      "198.51.100.1 dev eth1 label eth1:in\n2001:db8::1",
    );
    const { cib, problems } = plan(
      `vrrp_sync_group all {\ngroup {\nweb\ninner\n}\n}\n${PLAIN}${inner}`,
    );
    assert.deepEqual([problems, cib?.constraints.length], [[], 5]);
    const [group] = cib?.resources ?? [];
    assert.deepEqual(
      group?.kind === "group" && group.members.map((each) => each.parameters).slice(1),
      [
        { ip: "198.51.100.1", cidr_netmask: "32", nic: "eth1", iflabel: "in" },
        { ip: "2001:db8::1", cidr_netmask: "128", nic: "eth0" },
      ],
    );
  });

  test("unicast addresses are the nodes, from one file or from both", () => {
    const peer = (address: string) => withLine(`unicast_peer {\n${address}\n}`);
    const one = plan(withLine("unicast_src_ip 192.0.2.2", peer("192.0.2.1")));
    assert.deepEqual(
      one.nodes.map(({ addresses }) => addresses),
      [["192.0.2.1"], ["192.0.2.2"]],
    );
    assert.deepEqual(plan(peer("192.0.2.1"), peer("192.0.2.2")).nodes, one.nodes);
    assert.deepEqual(plan(peer("192.0.2.1/24"), peer("192.0.2.2/24")).nodes, one.nodes);
  });

  test("an address that is listed twice becomes one resource", () => {
    const twice = PLAIN.replace("192.0.2.20/24", "$&\n192.0.2.20/24 label eth0:1");
    for (const text of [twice, PLAIN + INSTANCE.replace("web", "again")]) {
      const { cib, problems } = plan(text);
      assert.deepEqual([cib, problems], [plan(PLAIN).cib, []]);
    }
  });

  const [master, higher] = [PLAIN.replace("BACKUP", "MASTER"), PLAIN.replace("110", "120")];
  for (const [name, texts, preferred] of [
    ["one priority alone", [PLAIN], []],
    ["state MASTER", [master], ["b"]],
    ["state MASTER, which overrules nopreempt", [withLine("nopreempt", master)], ["b"]],
    ["the higher priority here", [higher, PLAIN], ["b"]],
    ["the higher priority there", [master, higher], ["a"]],
    ["nopreempt with the higher priority", [PLAIN, withLine("nopreempt", higher)], []],
  ] as const) {
    test(`${name}: prefers ${preferred[0] ?? "no node"}`, () => {
      const node = preferredNode(plan(...texts).cib ?? assert.fail(), "web");
      assert.equal(node, preferred[0] ?? null);
    });
  }

  for (const [name, text] of [
    ["CRLF", PLAIN.replaceAll("\n", "\r\n")],
    ["a byte order mark", `\uFEFF${PLAIN}`],
    ["tabs", PLAIN.replace(/ +/g, "\t")],
    ["comments", `! it's {\n${PLAIN.replaceAll("{\n", "{ # }\n").replaceAll("4\n", "4! }\n")}`],
    ["braces on their own lines", PLAIN.replaceAll(" {", "\n{")],
    ["lists on one line", PLAIN.replace(/\{\n(.*)\n *\}/g, "{$1}")],
    ["an include", `${CHECK}include conf.d/*.conf\ninclude none/*\n`],
  ] as const) {
    test(`with ${name} the result is the same`, () => {
      const { cib, problems } = plan(text);
      assert.deepEqual([cib, problems], [plan(PLAIN).cib, []]);
    });
  }

  for (const [text, cause] of [
    [PLAIN.slice(0, -2), /line 5: vrrp_instance: a \} is missing/],
    [`${PLAIN}}`, /line 20: \}/],
    [withLine("~SEQ(N, 3) nopreempt"), /line 8: ~SEQ/],
    [PLAIN.replace("20/24", "300"), /line 13: 192\.0\.2\.300/],
    [PLAIN.replace("/24", " 192.0.2.21"), /line 13: 192\.0\.2\.21/],
    ["include gone.conf", /gone\.conf: the file is missing/],
    ["include loop", /include itself/],
    [`vrrp_sync_group all {\ngroup {\nwbe\n}\n}\n${PLAIN}`, /line 3: wbe/],
    [CHECK, /nothing to import/],
  ] as const) {
    test(`is refused with ${cause.source}`, () => {
      assert.match(plan(text).problems.map(renderProblem).join("\n"), cause);
    });
  }

  test("a dry run needs no nodes, and verify names that command", async () => {
    const file = join(folder, "keepalived.conf");
    const dry = await runWithAgent(`cluster import ${file} --dry-run --to ${folder}`, {});
    assert.deepEqual([dry.exitCode, dry.err], [0, ""]);
    assert.match((await runWithAgent(`verify ${file}`, {})).err, /cluster import .* --dry-run/);
  });
});
