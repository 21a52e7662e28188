import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { suite, test } from "mocha";

const FOLDER = "packaging/systemd";

function settingOf(unit: string, name: string): string | undefined {
  return new RegExp(`^${name}=(.*)`, "m").exec(readFileSync(`${FOLDER}/${unit}`, "utf8"))?.[1];
}

suite("the memory protection of the agent's unit", () => {
  const slice = settingOf("lb-agent.service", "Slice") ?? "";

  test("is also that of its slice, which is at the top", () => {
    assert.match(slice, /^\w+\.slice$/);
    assert.match(settingOf(slice, "MemoryMin") ?? "", /^\d+M$/);
    assert.equal(settingOf(slice, "MemoryMin"), settingOf("lb-agent.service", "MemoryMin"));
  });

  test("is shared with no other unit", () => {
    const members = readdirSync(FOLDER).filter((unit) => settingOf(unit, "Slice") === slice);
    assert.deepEqual(members, ["lb-agent.service"]);
  });
});
