import assert from "node:assert/strict";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Cib, emptyCib, type Primitive } from "../agent/core/model/index.ts";
import { runWithAgent } from "../test/support/ctl/run-with-agent.ts";
import { readSecretNames } from "./local-agents/index.ts";

const PASSWORD = "hunter2-and-more";
const NOBODY = 65534;
const METADATA = `#!/bin/sh
cat <<'END'
<resource-agent name="Page"><parameters><parameter name="login">
<shortdesc lang="en">Password for the web page</shortdesc><content type="string"/></parameter>
</parameters><actions/></resource-agent>
END
`;

function primitive(id: string, type: string, login: string): Primitive {
  const set = { id: `${id}-set`, score: 1, rule: null, values: { login } };
  return {
    kind: "primitive",
    id,
    agent: { standard: "ocf", provider: "own", type },
    parameters: { login, port: "80" },
    parameterSets: [set],
    meta: {},
    operations: [],
  };
}

const CIB: Cib = {
  ...emptyCib(["ip1", "ip2"]),
  resources: [
    {
      kind: "group",
      id: "pages",
      meta: {},
      parameters: { login: PASSWORD },
      members: [primitive("page", "Page", PASSWORD), primitive("gone", "Gone", "root")],
    },
  ],
};
const AGENT = { getCib: async () => CIB };

suite("passwords that only an agent's metadata tells", () => {
  let root = "";
  const before = process.env["OCF_ROOT"];
  suiteSetup(() => {
    root = mkdtempSync(join(tmpdir(), "lbt-secrets-"));
    chmodSync(root, 0o755);
    const folder = join(root, "resource.d", "own");
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "Page"), METADATA, { mode: 0o755 });
    writeFileSync(join(folder, "Hangs"), "#!/bin/sh\nsleep 600\n", { mode: 0o755 });
    process.env["OCF_ROOT"] = root;
  });
  suiteTeardown(() => {
    if (before === undefined) delete process.env["OCF_ROOT"];
    else process.env["OCF_ROOT"] = before;
    rmSync(root, { recursive: true, force: true });
  });

  for (const line of ["config", "resource config", "resource config --output-format json"]) {
    test(`lbctl ${line} hides them, and nothing of another agent`, async () => {
      const { out, err } = await runWithAgent(line, AGENT);
      assert.ok(!`${out}${err}`.includes("hunter2"), out);
      assert.equal(out.split("(hidden)").length, 4, out);
      assert.equal(out.match(/login\W+root/g)?.length, 2, out);
      const whole = await runWithAgent(`${line} --show-secrets`, AGENT);
      assert.equal(whole.out.split(PASSWORD).length, 4, whole.out);
    });
  }

  test("an export has them for root alone", async () => {
    const line = "cib export --format json";
    assert.equal((await runWithAgent(line, AGENT)).out.split(PASSWORD).length, 4);
    process.seteuid?.(NOBODY);
    const { out } = await runWithAgent(line, AGENT).finally(() => process.seteuid?.(0));
    assert.ok(!out.includes("hunter2"), out);
  });

  test("an agent that does not answer, or is not here, names none", async () => {
    const names = await readSecretNames(["ocf:own:Hangs", "ocf:own:Gone"], 50);
    assert.deepEqual(Object.fromEntries(names), { "ocf:own:Hangs": [], "ocf:own:Gone": [] });
  });
});
