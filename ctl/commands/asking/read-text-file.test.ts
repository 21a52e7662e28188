import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { cibDocument, dummy, propertySet } from "../../../test/support/ctl/example-documents.ts";
import { bundleLbctl } from "../../../test/support/ctl/lbctl-bundle.ts";
import { NO_CLUSTER } from "../../../test/support/ctl/own-paths.ts";
import { checkCounts, readCibText, readTextFile } from "./read-text-file.ts";

test("what is no file is refused at once, what has no size is read", () => {
  assert.throws(() => readTextFile("/dev/zero"), /\/dev\/zero is a device: must be a file$/);
  assert.match(readTextFile("/proc/self/status"), /^Name:/);
});

test("a pipe is read to its end, and refused when nobody writes to it", async () => {
  const folder = mkdtempSync(join(tmpdir(), "texts-"));
  const pipe = join(folder, "pipe");
  try {
    execFileSync("mkfifo", [pipe]);
    assert.throws(() => readTextFile(pipe), /is a pipe with no writer: must be a file$/);
    // A writer can only open it while there is a reader.
    const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
    const writing = 'exec 3>"$1"; echo open; sleep 0.05; printf "<cib>" >&3; printf "</cib>" >&3';
    const writer = spawn("sh", ["-c", writing, "sh", pipe]);
    await once(writer.stdout, "data");
    assert.equal(readTextFile(pipe), "<cib></cib>");
    closeSync(reader);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

const MANY: readonly (readonly [what: string, text: string, refusal: RegExp])[] = [
  [
    "resources of a CIB file",
    `<cib>${'<primitive id="a"/>'.repeat(201)}</cib>`,
    /: resources: 201: at most 200 are possible$/,
  ],
  [
    "constraints of a CIB file",
    `<cib>${'<rsc_order id="a"/>'.repeat(501)}</cib>`,
    /: constraints: 501: at most 500 are possible$/,
  ],
  [
    "resources of an export in JSON",
    JSON.stringify({ resources: Array(201).fill({ kind: "primitive" }) }, null, 2),
    /: resources: 201: at most 200 are possible$/,
  ],
];
for (const [what, text, refusal] of MANY) {
  test(`more ${what} than a cluster may have are counted, not read`, () => {
    const folder = mkdtempSync(join(tmpdir(), "texts-"));
    const file = join(folder, "many");
    try {
      writeFileSync(file, text);
      assert.throws(() => readTextFile(file), refusal);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
}

test("what stands in comments does not count, whether they end or not", () => {
  const many = "<primitive/>".repeat(201);
  for (const text of [`<cib><!-- ${many} --></cib>`, `<cib/><!-- ${many}`]) {
    assert.deepEqual(checkCounts(text), []);
  }
  assert.equal(checkCounts(`<cib><!-- --><!-- -->${many}</cib>`).length, 1);
});

test("a text in UTF-16 is read by its mark, and half of a character is refused", () => {
  const folder = mkdtempSync(join(tmpdir(), "texts-"));
  const file = join(folder, "cib.xml");
  const little = Buffer.from("\ufeff<cib name='München'/>", "utf16le");
  try {
    for (const bytes of [little, Buffer.from(little).swap16()]) {
      writeFileSync(file, bytes);
      assert.equal(readTextFile(file), "<cib name='München'/>");
    }
    writeFileSync(file, little.subarray(0, -1));
    assert.throws(() => readTextFile(file), /must be text in UTF-16/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("the words of crmsh are no CIB file, and what makes one is named", () => {
  const folder = mkdtempSync(join(tmpdir(), "texts-"));
  const file = join(folder, "front.crm");
  try {
    writeFileSync(file, "node 1: gate1\nprimitive vip IPaddr2 \\\n\tparams ip=192.0.2.50\n");
    assert.throws(() => readCibText(file), /is in crmsh syntax, not XML; "crm configure show xml/);
    writeFileSync(file, "<cib>\nnode 1: gate1\n</cib>");
    assert.match(readCibText(file), /^<cib>/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("a hyphen in the place of a file is standard input", () => {
  const root = join(import.meta.dirname, "../../..");
  const run = (input: string, ...words: readonly string[]): string => {
    const argv = [bundleLbctl(), ...words];
    const env = { ...process.env, ...NO_CLUSTER };
    const options = { cwd: root, env, input, encoding: "utf8" } as const;
    const { stdout, stderr } = spawnSync(process.execPath, argv, options);
    return stdout + stderr;
  };
  const options = propertySet({ "stonith-enabled": "false" });
  const document = cibDocument({ options, resources: dummy("d") });
  assert.match(run(document, "cib", "import", "-", "--dry-run"), /^carried +primitive d:/m);
  assert.match(run(document, "cib", "export", "--from", "-"), /<primitive id="d"/);
  assert.match(run(document, "explain", "d", "--file", "-"), /^d\b/m);
  assert.match(run(document, "simulate", "-"), /\bd\b/);
  assert.match(run("<cib>", "verify", "-"), /^Error: standard input: line 1, column 5: is not XML/);
  assert.match(run("{", "cib", "export", "--from", "-"), /^Error: standard input: is not JSON/);
  assert.match(
    run("<cluster>", "cluster", "import", "-", "--dry-run"),
    /^Error: standard input: line 1, column 9: is not XML/,
  );
});
