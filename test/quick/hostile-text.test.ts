/** Damaged and hostile input for the other parsers. `test:long -- fuzz` tries much more. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deflateRawSync } from "node:zlib";
import fc from "fast-check";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { parseFinished } from "../../agent/shell/service-probes/index.ts";
import { encodeJoinToken } from "../../agent/wire/index.ts";
import { withoutAssignedSecrets } from "../../base/index.ts";
import { parseKeepalived } from "../../ctl/cluster-import/parse-keepalived.ts";
import { parseJoinLine } from "../../ctl/init/recipe.ts";
import { explainPage } from "../../linux/web-checks/page.ts";
import { findConfigFacts } from "../../resource-agents/apache/config-facts.ts";
import { readDirectives } from "../../resource-agents/apache/directives.ts";
import { parsePeers, parseProcesses } from "../../resource-agents/haproxy/ask-haproxy.ts";
import { parseStates } from "../../resource-agents/haproxy/backends.ts";
import { parseHaproxyConfig } from "../../resource-agents/haproxy/read-config.ts";
import {
  findServed,
  parseListen,
  parseNginxConfig,
} from "../../resource-agents/nginx/read-config.ts";
import { findComplaint, placeFirst } from "../../resource-agents/server-process/complaints.ts";

const RUNS = {
  seed: Number(process.env["FUZZ_SEED"] ?? 1),
  numRuns: Number(process.env["FUZZ_RUNS"] ?? 30),
};
const MARKS = [..."\"'\\{}<>;#$%:/ \n\t\0ÿ9", "\\\n", "__proto__", "constructor"];
const NGINX = `http { log_format f '$host "$request" $status'; access_log /a f;
  upstream u { server 192.0.2.1:80 max_conns=2; } limit_req_zone $a zone=z:1m rate=5r/s;
  server { listen [::]:443 ssl; server_name a;
    location /b { limit_req zone=z; proxy_pass http://u; } } }`;
const HTTPD = `Define A b\nListen 80\nLogFormat "%h %{A}i %>s" f\n<IfModule !x>\n<VirtualHost *:80>
  CustomLog a f\nProxyPass / balancer://\${A}/\nDocumentRoot d\n</VirtualHost>\n</IfModule>\n`;
const HAPROXY = `global\n setenv A b\ndefaults d\n mode http\n.if defined(A)\nfrontend f from d
  bind "\${A-x}:80" ssl\n.else\n.endif\nbackend b\n server s 192.0.2.1:80 check # c\n`;
const KEEPALIVED = `$A=eth0\nvrrp_instance V {\n interface $A\n @a priority 100
  notify "/bin/x y"\n virtual_ipaddress { 192.0.2.1/24 }\n}\n`;
const OUTPUT = `Total Accesses: 1\n 9 9 31 \nReading: 1 Writing: 4\n0x1: id=a flags=0x3 (remote,
[emerg] a in /b:1 failed (SSL: error:1:a:b:c) password=a\n# workers\n12 worker 0\n`;

/** The text with some pieces removed, replaced by marks, or repeated up to `timesMax` times. */
function damaged(text: string, timesMax = 50) {
  const edit = fc.tuple(
    fc.nat(text.length),
    fc.nat(12),
    fc.constantFrom("", ...MARKS),
    fc.nat(timesMax),
  );
  return fc.array(edit, { minLength: 1, maxLength: 6 }).map((edits) =>
    edits.reduce((all, [at, length, mark, times]) => {
      const piece = times % 2 === 0 ? all.slice(at, at + length) : mark;
      return all.slice(0, at) + piece.repeat(times) + all.slice(at + length);
    }, text),
  );
}

suite("hostile text", () => {
  let folder: string;
  const written = (text: string): string => {
    writeFileSync(join(folder, "file"), text);
    return join(folder, "file");
  };
  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-fuzz-"));
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  const modules = new Set(["proxy_module"]);
  const parsers: readonly (readonly [string, string, (text: string) => unknown])[] = [
    [
      "nginx",
      NGINX,
      (text) =>
        findServed(parseNginxConfig(text), { parseListen, ofPrefix: String, accessLog: "" }),
    ],
    [
      "httpd",
      HTTPD,
      (text) => {
        const files = [{ path: written(text), depth: 0, line: 0 }];
        return findConfigFacts(
          readDirectives(files, { modules, defines: new Map(), environment: {} }),
          folder,
          modules,
        );
      },
    ],
    [
      "HAProxy",
      HAPROXY,
      (text) =>
        parseHaproxyConfig([written(text)], { environment: {}, folder, holds: async () => true }),
    ],
    [
      "keepalived",
      KEEPALIVED,
      (text) => parseKeepalived(join(folder, "file"), text, () => "", "a"),
    ],
  ];
  for (const [name, example, parse] of parsers) {
    test(`no damaged configuration of ${name} makes its parser throw`, () =>
      fc.assert(
        fc.asyncProperty(damaged(example), async (text) => void (await parse(text))),
        RUNS,
      ));
  }

  test("status pages, error logs and HAProxy's output give bounded results", () => {
    const holds = fc.property(damaged(OUTPUT, 20_000), (text) => {
      for (const parse of [parsePeers, parseProcesses, parseStates, withoutAssignedSecrets])
        parse(text);
      assert.ok(Number.isFinite(parseFinished(text) ?? 0));
      assert.ok(placeFirst(findComplaint(text)).length < 2100);
    });
    fc.assert(holds, RUNS);
  });

  test("a client's line in an error log is not quoted as the server's complaint", () => {
    const lines = [
      '[error] open() "/secret" failed, client: 192.0.2.7, server: a',
      "[emerg] wrong",
    ];
    assert.equal(findComplaint(lines.join("\n")), "[emerg] wrong");
  });

  test("an expression that backtracks on a backend's page is given up", () => {
    const page = { kind: "answered", status: 200, body: "a".repeat(500_000) } as const;
    const explain = (text: RegExp) =>
      explainPage(new URL("http://a/"), page, { statuses: null, text });
    assert.match(explain(/a.*a.*b/) ?? "", /takes too long/);
    assert.equal(explain(/a$/), null);
  });

  test("a damaged join secret is refused in one line that does not quote it", () => {
    const token = encodeJoinToken({ config: "name: a", authkey: "k" });
    const lineOf = (recipe: string): string => {
      const body = deflateRawSync(recipe).toString("base64url");
      return `${token}:${body}:${createHash("sha256").update(body).digest("hex").slice(0, 8)}`;
    };
    const lines = fc.oneof(damaged(lineOf("{}")), fc.json().map(lineOf), fc.string().map(lineOf));
    const isRefusal = (error: Error): boolean =>
      /^the [^\n]+; [^\n]+$/.test(error.message) && !error.message.includes(token.slice(5, 20));
    fc.assert(
      fc.property(lines, (line) => assert.throws(() => parseJoinLine(line), isRefusal)),
      RUNS,
    );
  });
});
