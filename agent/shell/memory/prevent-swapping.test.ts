import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { suite, test } from "mocha";
import { preventSwapping } from "./prevent-swapping.ts";

const UNIT = "lb-agent.service";
const OWN = `/lbcluster.slice/${UNIT}`;

/** Runs it on files that stand in for the kernel's, and returns the setting afterwards too. */
function play(
  version: 1 | 2,
  group: string,
  { value = "60", swapKib = 1024, unit = UNIT, sysctls = {} } = {},
) {
  const root = mkdtempSync(join(tmpdir(), "lb-swap-"));
  const setting =
    version === 1
      ? `sys/fs/cgroup/memory${group}/memory.swappiness`
      : `sys/fs/cgroup${group}/memory.swap.max`;
  const files = {
    "proc/self/cgroup": version === 1 ? `4:memory:${group}\n0::/\n` : `0::${group}\n`,
    "proc/meminfo": `MemTotal: 512 kB\nSwapTotal:       ${swapKib} kB\n`,
    [setting]: value,
    ...Object.fromEntries(
      Object.entries(sysctls).map(([name, set]) => [`proc/sys/vm/${name}`, `${set}\n`]),
    ),
  };
  try {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    const isSwappable = preventSwapping(unit, root) !== null;
    return { isSwappable, value: readFileSync(join(root, setting), "utf8") };
  } finally {
    rmSync(root, { recursive: true });
  }
}

suite("keeping the agent out of swap space", () => {
  test("with control groups version 1 it sets the swappiness of its own unit", () => {
    assert.deepEqual(play(1, OWN), { isSwappable: false, value: "0" });
  });

  test("it leaves a group alone that it shares with others, and reports that", () => {
    const shared = { isSwappable: true, value: "60" };
    assert.deepEqual(play(1, "/system.slice"), shared);
    assert.deepEqual(play(1, "/user.slice/", { unit: "" }), shared);
  });

  test("with version 2 the unit's setting decides", () => {
    assert.equal(play(2, OWN, { value: "0\n" }).isSwappable, false);
    assert.deepEqual(play(2, OWN, { value: "max" }), { isSwappable: true, value: "max" });
  });

  test("with version 1, Enterprise Linux 8 may apply the host's swappiness to every group", () => {
    const isSwappable = (version: 1 | 2, force: number, swappiness: number) => {
      const sysctls = { force_cgroup_v2_swappiness: force, swappiness };
      return play(version, OWN, { value: "0", sysctls }).isSwappable;
    };
    assert.equal(isSwappable(1, 1, 30), true);
    assert.equal(isSwappable(1, 1, 0), false);
    assert.equal(isSwappable(1, 0, 30), false);
    assert.equal(isSwappable(2, 1, 30), false);
  });

  test("a host without swap space has no problem", () => {
    assert.equal(play(1, "/user.slice", { swapKib: 0, unit: "" }).isSwappable, false);
  });
});
