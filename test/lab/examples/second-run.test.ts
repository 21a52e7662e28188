import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { exampleFolder } from "./installed-example.ts";

/** Knows these resources, and refuses everything else. */
const LBCTL = `#!/bin/sh
case " $PRESENT " in *" $3 "*) [ "$1 $2" = "resource config" ] ;; *) false ;; esac
`;

suite("examples: a script that finds something of an earlier run", () => {
  let folder = "";
  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-script-"));
    writeFileSync(join(folder, "lbctl"), LBCTL);
    chmodSync(join(folder, "lbctl"), 0o755);
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  for (const example of ["recording", "web-engagement", "orchestration", "co-browse"]) {
    test(`${example}: names one command that removes all of it`, () => {
      const scripts = join(exampleFolder(example), "cluster");
      for (const script of readdirSync(scripts)) {
        for (const present of ["webserver", "virtual_ip", "webserver virtual_ip"]) {
          const env = { PATH: `${folder}:${process.env["PATH"]}`, PRESENT: present };
          const { status, stdout } = spawnSync("sh", [join(scripts, script)], { env });
          assert.equal(status, 0, script);
          const [, command] = stdout.toString().trimEnd().split("\n");
          assert.equal(command, `to begin again: lbctl resource delete ${present}`, script);
        }
      }
    });
  }
});
