// Each rule is fed samples that break it and samples that come close and do not.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  checkCoreIsPure,
  checkDocComments,
  checkFileNames,
  checkSentences,
  checkSizes,
  checkSyntax,
  checkTypeAssertions,
} from "./checks.ts";
import { checkImportTable, checkModulesAreClosed, checkNoCircles } from "./import-table.ts";
import { checkReleaseNames } from "./release-names.ts";
import { checkSiteFiles } from "./site-files.ts";
import { type Finding, importsOf, type SourceFile, sourceFile } from "./source.ts";
import { checkStateParts } from "./state-parts.ts";

type Check = (files: readonly SourceFile[]) => readonly Finding[];

/** One row: the check, the file's path, its text, and how many findings it must give. */
type Row = readonly [Check, string, string, number];

const rows: readonly Row[] = [
  [checkSentences, "ctl/a.ts", 'error.message.includes("ended");', 1],
  [checkSentences, "ctl/a.ts", "/taken/.test(one.problem);", 1],
  [checkSentences, "ctl/a.ts", 'reasons.includes(reason); line.split(" ");', 0],
  [checkSentences, "agent/core/a.ts", 'apart.fix.includes("constraint delete");', 1],
  [checkSentences, "agent/core/a.ts", "all.find(({ fix }) => fix === wanted);", 1],
  [checkSentences, "agent/core/a.ts", "(one: Finding) => one.text.includes(name);", 1],
  [checkSentences, "ctl/a.ts", "status.findings.find(({ text }) => wanted === text);", 1],
  [checkSentences, "ctl/a.ts", '(one: Finding) => one.fix === "" || one.text !== "";', 0],
  [checkSentences, "ctl/a.ts", 'const lines = text.split("\\n");', 0],
  [checkSentences, "ctl/a.test.ts", 'reason.startsWith("a");', 0],
  [checkReleaseNames, "ctl/a.ts", "// Absent up to 0.8.0.", 1],
  [checkReleaseNames, "site/a.ts", "// An older\n// peer sends none.", 1],
  [checkReleaseNames, "ctl/a.ts", '"10.0.2.0/24"; "0.1.0.7"; // An older copy.', 0],
  [checkReleaseNames, "migrations/a.ts", "// Absent up to 0.8.0.", 0],
  [checkReleaseNames, "agent/core/model/oldest-peer.ts", "// 0.9.0 expects it.", 0],
  // Import table: core.
  [checkImportTable, "base/a.ts", 'import { a } from "./b.ts";', 0],
  [checkImportTable, "base/a.ts", 'import { a } from "../model/index.ts";', 1],
  [
    checkImportTable,
    "agent/core/model/a.ts",
    'import type { A } from "../../../base/index.ts";',
    0,
  ],
  [checkImportTable, "agent/core/model/a.ts", 'import type { A } from "../quorum/index.ts";', 1],
  [checkImportTable, "agent/core/quorum/a.ts", 'import { a } from "../model/index.ts";', 0],
  [checkImportTable, "agent/core/quorum/a.ts", 'import { a } from "../history/index.ts";', 1],
  [checkImportTable, "agent/core/quorum/a.ts", 'export { a } from "../history/index.ts";', 1],
  [checkImportTable, "agent/core/quorum/a.ts", 'type A = import("../history/index.ts").A;', 1],
  [checkImportTable, "agent/core/quorum/a.ts", 'import {\n  a,\n  b,\n} from "node:fs";', 1],
  [checkImportTable, "agent/core/quorum/a.test.ts", 'import assert from "node:assert/strict";', 0],
  [checkImportTable, "agent/core/quorum/a.test.ts", 'import a from "../history/index.ts";', 1],
  [checkImportTable, "agent/core/agent/ring/a.ts", 'import { a } from "../queries/b.ts";', 0],
  [checkImportTable, "agent/core/agent/ring/a.ts", 'import { a } from "../plan/b.ts";', 1],
  [checkImportTable, "agent/core/agent/ring/a.ts", 'import { a } from "../step-agent.ts";', 1],
  [checkImportTable, "agent/core/agent/ring/a.test.ts", 'import { a } from "../step-agent.ts";', 0],
  [checkImportTable, "agent/core/agent/queries/a.ts", 'import { a } from "../updates/b.ts";', 1],
  [checkImportTable, "agent/core/agent/dispatch/a.ts", 'import { a } from "../plan/b.ts";', 0],
  [checkImportTable, "agent/core/agent/new/a.ts", 'import { a } from "../state/b.ts";', 1],
  [checkImportTable, "agent/core/agent/a.ts", 'import { a } from "../history/index.ts";', 0],
  [checkImportTable, "agent/core/agent/a.ts", 'import { a } from "../../wire/index.ts";', 1],
  [checkImportTable, "agent/core/quorum/a.ts", 'import { a } from "../agent/index.ts";', 1],
  // Import table: the thin shell.
  [checkImportTable, "agent/ports/a.ts", 'import { a } from "../core/quorum/index.ts";', 1],
  [checkImportTable, "agent/driver/a.ts", 'import { a } from "../wire/index.ts";', 0],
  [checkImportTable, "agent/driver/a.ts", 'import "node:fs";', 1],
  [checkImportTable, "agent/driver/a.ts", 'import { a } from "../shell/index.ts";', 1],
  [checkImportTable, "agent/wire/a.ts", 'import { a } from "node:crypto";', 0],
  [checkImportTable, "agent/wire/a.ts", 'import { a } from "node:fs";', 1],
  [checkImportTable, "agent/wire/a.ts", 'import { a } from "yaml";', 1],
  [checkImportTable, "agent/shell/udp/a.ts", 'import { a } from "@grpc/grpc-js";', 0],
  [checkImportTable, "agent/shell/a.ts", 'import { a } from "../../resource-agents/index.ts";', 0],
  [checkImportTable, "agent/shell/a.ts", 'import { a } from "../driver/index.ts";', 1],
  [checkImportTable, "agent/shell/a.ts", 'const a = await import("../core/quorum/index.ts");', 1],
  [checkImportTable, "agent/main.ts", 'import { a } from "./shell/index.ts";', 0],
  [checkImportTable, "agent/main.ts", 'import { a } from "../ctl/main.ts";', 1],
  [checkImportTable, "ctl/a.ts", 'import { a } from "../agent/core/scheduler/index.ts";', 0],
  [checkImportTable, "ctl/a.ts", 'import { a } from "../agent/shell/index.ts";', 1],
  [checkImportTable, "ctl/commands/a.ts", 'import { a } from "../render/a.ts";', 0],
  [checkImportTable, "ctl/render/a/a.ts", 'import { a } from "../../what-if/index.ts";', 0],
  [checkImportTable, "ctl/render/a/a.ts", 'import { a } from "../../commands/a.ts";', 1],
  [checkImportTable, "ctl/what-if/a.ts", 'import { a } from "../render/a.ts";', 1],
  [checkImportTable, "ctl/what-if/a.test.ts", 'import { a } from "../commands/a.ts";', 1],
  [checkImportTable, "resource-agents/apache/a.ts", 'import a from "../contract.ts";', 0],
  [checkImportTable, "resource-agents/apache/a.ts", 'import a from "../dummy/a.ts";', 1],
  [checkImportTable, "resource-agents/apache/a.ts", 'import a from "../../agent/main.ts";', 1],
  [checkImportTable, "resource-agents/index.ts", 'export { a } from "./apache/index.ts";', 0],
  [
    checkImportTable,
    "resource-agents/apache/a.ts",
    'import a from "../../linux/host-checks/index.ts";',
    0,
  ],
  [checkImportTable, "linux/nft/a.ts", 'import a from "../child-process.ts";', 0],
  [checkImportTable, "linux/a.ts", 'import a from "../base/index.ts";', 0],
  [checkImportTable, "linux/a.ts", 'import a from "../resource-agents/contract.ts";', 1],
  [checkImportTable, "linux/a.test.ts", 'import a from "../resource-agents/contract.ts";', 1],
  [checkImportTable, "linux/nft/a.ts", 'import a from "../../agent/core/model/index.ts";', 1],
  [checkImportTable, "test/sim/a.ts", 'import { a } from "../../agent/core/model/index.ts";', 0],
  [checkImportTable, "test/sim/a.ts", 'import { a } from "../../agent/shell/index.ts";', 1],
  [checkImportTable, "base/a.ts", '// import { a } from "node:fs";', 0],
  [checkImportTable, "base/a.ts", 'const a = `import { a } from "node:fs"`;', 0],
  // Closed modules.
  [checkModulesAreClosed, "agent/core/quorum/a.ts", 'import { a } from "./b.ts";', 0],
  [checkModulesAreClosed, "agent/core/quorum/a.ts", 'import { a } from "../base/instant.ts";', 1],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./core/agent/index.ts";', 0],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./core/agent/plan.ts";', 1],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./shell/udp/socket.ts";', 1],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./shell/udp/index.ts";', 0],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./shell/udp.ts";', 0],
  [checkModulesAreClosed, "agent/main.ts", 'import { a } from "./core/agent";', 1],
  [checkModulesAreClosed, "agent/core/voting/a.ts", "", 1],
  // Purity of the core.
  [checkCoreIsPure, "agent/core/a/a.ts", "const now = Date.now();", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "setTimeout(go, 3);", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "const x = Math.random();", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "console.log(process.argv);", 2],
  [checkCoreIsPure, "agent/core/a/a.ts", "const pid = watch.process.pid;", 0],
  [checkCoreIsPure, "agent/core/a/a.ts", "async function a() {}", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "a.localeCompare(b);", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "const third = 0.33;", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "const all = [...list, 1_000_000, a.b1, text[0].x];", 0],
  [checkCoreIsPure, "agent/core/a/a.ts", "// Date, console.log and 0.5 in a comment.", 0],
  [checkCoreIsPure, "agent/core/a/a.ts", 'import { open } from "node:fs";', 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "let count = 0;", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "function a() {\n  let count = 0;\n}", 0],
  [checkCoreIsPure, "agent/core/a/a.ts", "const seen = new Set();", 1],
  [checkCoreIsPure, "agent/core/a/a.ts", "const ALL: ReadonlySet<string> = new Set([1]);", 0],
  [checkCoreIsPure, "agent/core/a/a.ts", "function a() {\n  const seen = new Set();\n}", 0],
  [checkCoreIsPure, "agent/core/a/a.test.ts", "setTimeout(go, 3);", 0],
  [
    checkSiteFiles,
    "site/deploy/a.ts",
    "fs.readdirSync(a); realpathSync(a); fs.chmodSync(a, 1);",
    3,
  ],
  [checkSiteFiles, "site/a.ts", 'const a = b ? "there" : "both"; run("rsync");', 2],
  [checkCoreIsPure, "agent/shell/a.ts", "setTimeout(go, 3);", 0],
  // Syntax.
  [checkSyntax, "ctl/a.ts", "export enum A { b }", 1],
  [checkSyntax, "ctl/a.ts", "const enum A { b }", 1],
  [checkSyntax, "ctl/a.ts", "namespace A {}", 1],
  [checkSyntax, "ctl/a.ts", "export default 3;", 1],
  [checkSyntax, "ctl/a.ts", 'export * from "./b.ts";', 1],
  [checkSyntax, "ctl/a.ts", 'export type * from "./b.ts";', 1],
  [checkSyntax, "ctl/a.ts", "const a = b!.c + d()! + e[0]!;", 3],
  [checkSyntax, "ctl/a.ts", 'const a = b !== c && !d && b!=c && !(e) && "wow!" === `x!`;', 0],
  [checkSyntax, "ctl/a.ts", "const a = { enum: 1, default: 2 };", 0],
  [checkSyntax, "ctl/a.ts", "const a = `${b!.c}`;", 1],
  [checkSyntax, "ctl/a.ts", "const a = /b!/.test(c);", 0],
  // Type assertions.
  [checkTypeAssertions, "ctl/a.ts", "const a = b as string;", 1],
  [checkTypeAssertions, "ctl/a.ts", "const a = f() as { b: 1 };", 1],
  [checkTypeAssertions, "ctl/a.ts", 'const a = JSON.parse("1") as unknown as number;', 2],
  [checkTypeAssertions, "ctl/a.ts", "const a = <Thing>b;", 1],
  [checkTypeAssertions, "ctl/a.ts", "const a = [1] as const;", 0],
  [checkTypeAssertions, "ctl/a.ts", 'import { a as b, type c as d } from "./b.ts";', 0],
  [checkTypeAssertions, "ctl/a.ts", 'import * as b from "node:fs";', 0],
  [checkTypeAssertions, "ctl/a.ts", 'export { a as b } from "./b.ts";', 0],
  [checkTypeAssertions, "ctl/a.ts", "type A = { [K in keyof B as `x${K}`]: B[K] };", 0],
  [checkTypeAssertions, "ctl/a.ts", "const a = <T>(b: T): T => b;", 0],
  [checkTypeAssertions, "ctl/a.ts", "// As good as new, as T says.", 0],
  [checkTypeAssertions, "ctl/a.ts", "export const a = b as string;", 1],
  [checkTypeAssertions, "agent/wire/a.ts", "const a = b as string;", 0],
  [checkTypeAssertions, "base/a.ts", "const a = b as string;", 0],
  // Sizes.
  [checkSizes, "ctl/a.ts", "a".repeat(100), 0],
  [checkSizes, "ctl/a.ts", "a".repeat(101), 1],
  // File names.
  [checkFileNames, "ctl/render-status.test.ts", "", 0],
  [checkFileNames, "ctl/renderStatus.ts", "", 1],
  [checkFileNames, "ctl/string-utils.ts", "", 1],
  [checkFileNames, "agent/shell/common/a.ts", "", 1],
  // Doc comments.
  [checkDocComments, "ctl/index.ts", "/** Does what it says. */\nexport function a() {}", 0],
  [checkDocComments, "ctl/index.ts", "export function a() {}", 1],
  [checkDocComments, "ctl/index.ts", "// Does what it says.\nexport const a = 1;", 1],
  [checkDocComments, "ctl/index.ts", "/* Does what it says. */\nexport const a = 1;", 1],
  [checkDocComments, "ctl/index.ts", "/** */\nexport const a = 1;", 1],
  [checkDocComments, "ctl/index.ts", "/** About the file. */\n\nexport type A = 1;", 1],
  [
    checkDocComments,
    "ctl/index.ts",
    "/** Says it. */\nexport class A {}\nexport interface B {}",
    1,
  ],
  [checkDocComments, "ctl/index.ts", 'export { a } from "./a.ts";', 0],
  [checkDocComments, "ctl/a.ts", "export const a = 1;", 0],
  [checkDocComments, "ctl/a.test.ts", "export const a = 1;", 0],
];

suite("architecture checks", () => {
  for (const [check, path, text, count] of rows) {
    const shown = JSON.stringify(text.slice(0, 60));
    test(`${check.name} finds ${count} in ${path} with ${shown}`, () => {
      assert.equal(check([sourceFile(path, text)]).length, count);
    });
  }

  test("file names are unique within agent/ and within ctl/, but for index.ts", () => {
    const files = ["agent/wire/a.ts", "agent/shell/a.ts", "ctl/a.ts", "test/a.ts", "test/b/a.ts"];
    const indexes = ["agent/wire/index.ts", "agent/shell/index.ts"];
    const findings = checkFileNames([...files, ...indexes].map((path) => sourceFile(path, "")));
    assert.deepEqual(
      findings.map(({ path, message }) => ({ path, message })),
      [{ path: "agent/shell/a.ts", message: "file name: same as agent/wire/a.ts" }],
    );
  });

  test("a name needs its doc comment once the index.ts of its module re-exports it", () => {
    const declaring = sourceFile("xml/a.ts", "export const a = 1;\nexport const b = 2;");
    const index = sourceFile("xml/index.ts", 'export { b } from "./a.ts";');
    const lines = checkDocComments([declaring, index]).map(({ line }) => line);
    assert.deepEqual(lines, [2]);
  });

  test("a copy of the agent's state changes only what its own folder owns", () => {
    const part = "export interface RingPart {\n  readonly ring: { readonly seq: number };\n}";
    const count = (path: string, text: string): number =>
      checkStateParts([
        sourceFile("agent/core/agent/state/ring-part.ts", part),
        sourceFile(`agent/core/agent/${path}`, text),
      ]).length;
    assert.equal(count("ring/a.ts", "const a = { ...state, ring };"), 0);
    assert.equal(count("plan/a.ts", "const a = { ...state, ring };"), 1);
    assert.equal(count("plan/a.ts", "const a = { ...b(state), c: { d }, ring: null };"), 1);
    assert.equal(count("plan/a.ts", "const a = { ring, seq: { ...b, seq: 1 } };"), 0);
    assert.equal(count("plan/a.ts", "function a(b: Bell) {\n  return { ...b, ring };\n}"), 0);
    assert.equal(count("updates/ring-updates.ts", "const a = { ...state, ring };"), 0);
    assert.equal(count("updates/plan-updates.ts", "const a = { ...state, ring };"), 1);
    assert.equal(count("queries/a.ts", "const a = ask({ ...state, ring });"), 0);
    assert.equal(count("queries/a.ts", "export function a(b: B): AgentState {\n}"), 1);
    assert.equal(count("plan/a.test.ts", "const a = { ...state, ring };"), 0);
  });

  test("a circle is found, also one of types, and two ways to one file are none", () => {
    const count = (last: string): number =>
      checkNoCircles([
        sourceFile("ctl/a.ts", 'import { b } from "./b.ts";\nimport { c } from "./c.ts";'),
        sourceFile("ctl/b.ts", 'export { c } from "./c.ts";'),
        sourceFile("ctl/c.ts", last),
      ]).length;
    assert.equal(count(""), 0);
    assert.equal(count('import type { A } from "./a.ts";'), 1);
  });

  test("a finding names the line", () => {
    const [finding] = checkSyntax([sourceFile("ctl/a.ts", "a();\n\nexport default 3;\n")]);
    assert.equal(finding?.line, 3);
  });

  test("imports are found behind templates, regular expressions and quotes in comments", () => {
    const text = [
      'const a = `${b ? `{${c}` : "}"} \'`;',
      "const d = /[/\"']\\/\"/g; // it's",
      'import { e } from "./e.ts";',
    ].join("\n");
    const targets = importsOf(sourceFile("ctl/a.ts", text)).map(({ target }) => target);
    assert.deepEqual(targets, ["ctl/e.ts"]);
  });
});
