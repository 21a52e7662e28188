import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { ClusterEvent } from "../../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { answerWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { CtlError, EXIT } from "../../ctl-error.ts";

const [FIRST = "p1", SECOND = "p2"] = EXAMPLE_STATUS.nodes.map(({ name }) => name);

/** Writes down what it is told, and a line at the end. */
const SCRIPT = `#!/bin/sh
env | grep ^CRM_notify_ | sort | cut -c 12- >>"$0.told"
echo >>"$0.told"
`;

type Told = Pick<ClusterEvent, "code" | "fields">;

function eventOf(node: string, count: number, told: Told): ClusterEvent {
  // Later than the start of any test, however long after this file was loaded.
  const [atWallMs, atMonotonicMs] = [Date.UTC(2200, 0) + count, count];
  return { id: `${node}-${count}`, node, atWallMs, atMonotonicMs, ...told };
}

const operation = (resource: string, name: string, interval: string, outcome: string): Told => ({
  code: "operationFinished",
  fields: { resource, operation: name, intervalMs: interval, outcome },
});

suite("crm_mon with a program for events", () => {
  let folder: string;
  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "crm-mon-"));
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  /** Runs `crm_mon` until the program was told of the last of these events. */
  async function tell(options: string): Promise<readonly string[]> {
    const script = join(folder, `program${options.length}`);
    writeFileSync(script, SCRIPT, { mode: 0o755 });
    const told = `${script}.told`;
    const textOf = () => (existsSync(told) ? readFileSync(told, "utf8") : "");
    const { exitCode, err } = await answerWithAgent(`crm_mon -E ${script}${options}`, {
      listEvents: async (node, sinceMs, last) => {
        const all = events.filter((each) => each.node === node && each.atWallMs >= sinceMs);
        return { events: all.slice(all.findIndex(({ id }) => id === last) + 1), hasMore: false };
      },
      watchStatus: async (show) => {
        while (!textOf().includes("rsc=last")) {
          show(EXAMPLE_STATUS, 0);
          await sleep(5);
        }
        // It would wait for an agent that has ended.
        throw new CtlError(EXIT.failed, "all is told");
      },
    });
    assert.deepEqual([exitCode, err], [1, "Error: all is told"]);
    return textOf().trimEnd().split("\n\n");
  }

  const events = [
    { ...eventOf(FIRST, 1, operation("web", "start", "0", "exited 0")), atWallMs: 0 },
    eventOf(FIRST, 2, operation("web", "monitor", "10000", "exited 7")),
    eventOf(SECOND, 3, operation("web", "monitor", "0", "exited 7")),
    eventOf(SECOND, 4, {
      code: "fencingEnded",
      fields: { target: FIRST, method: "reboot", isOk: "true" },
    }),
    eventOf(FIRST, 5, operation("last", "stop", "0", "exited 0")),
  ];
  const failed = [
    "desc=not running",
    `node=${FIRST}`,
    "rc=7",
    "rsc=web",
    "status=0",
    "target_rc=0",
  ];
  const stopped = ["desc=ok", `node=${FIRST}`, "rc=0", "rsc=last", "status=0", "target_rc=0"];

  test("it is called for each operation from now on, unless a probe found nothing", async () => {
    const told = await tell("");
    const lines = [
      [...failed, "task=monitor"],
      [...stopped, "task=stop"],
    ];
    assert.deepEqual(
      told,
      lines.map((each) => each.join("\n")),
    );
  });

  test("for a fencing too, if asked for, and with the recipient", async () => {
    const told = await tell(" -W -e somebody");
    assert.equal(told.length, 3);
    assert.match(
      told[1] ?? "",
      new RegExp(`^desc=Operation reboot .* ${FIRST}: OK\nnode=${SECOND}\n`),
    );
    assert.ok(told.every((text) => text.includes("\nrecipient=somebody\n")));
  });

  test("what cannot work is refused in one line", async () => {
    for (const [line, expected] of [
      ["-E /no/such", "--external-agent /no/such: must be a program that can be run"],
      ["-d", "--daemonize: --output-to or --external-agent is missing"],
    ]) {
      const { exitCode, err } = await answerWithAgent(`crm_mon ${line}`, {});
      assert.deepEqual([exitCode, err], [64, `crm_mon: ${expected}`]);
    }
  });
});
