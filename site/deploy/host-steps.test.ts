import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { toStop } from "../files/stopped.ts";
import { load } from "./host-steps.ts";

// The agent and the server are mocks.
suite("loading the first files of a host", () => {
  test("a start that hangs on the former files is waited for, and then repeated", async () => {
    let busyPolls = 5;
    const commands: string[] = [];
    const host = {
      node: "ip2",
      runFolder: "/nowhere",
      store: { readList: () => ({ inForce: 0 }), has: () => false, readFiles: () => [] },
      openServer: async () => ({
        findPid: async () => (busyPolls > 0 ? 7 : 0),
        keepRuntime: async (_kept: unknown, work: () => Promise<void>) => {
          await work();
          return { lost: [] };
        },
      }),
      link: {
        describe: async () => ({ order: {}, isCloned: true, isBusy: --busyPolls > -1 }),
        request: async ({ command }: { readonly command: { readonly kind: string } }) => {
          commands.push(command.kind);
          return { kind: "done" };
        },
      },
    };
    const plan = { resource: "web", revision: { number: 2 }, hosts: [{}, {}] };
    await load(Object({ host, plan, deployment: { leader: "ip1" }, note: () => {} }));
    assert.deepEqual(commands, ["cleanup"]);
  });

  test("a server without a test of its own has to start, or its complaint stops all", async () => {
    const failure = { resource: "web", node: "ip2", operation: "start", reason: "bad line 3" };
    const host = {
      node: "ip2",
      runFolder: "/nowhere",
      store: { readList: () => ({ inForce: 1 }) },
      openServer: async () => ({ findPid: async () => 0, readErrors: async () => "" }),
      link: {
        describe: async () => ({ order: {}, isCloned: true, isBusy: false }),
        request: async ({ kind }: { readonly kind: string }) =>
          kind === "getStatus"
            ? { kind: "status", status: { failures: [{ ...failure, atWallMs: Date.now() }] } }
            : { kind: "done" },
      },
    };
    const plan = { resource: "web", revision: { number: 2 } };
    const error = await load(Object({ host, plan })).catch((thrown: unknown) => thrown);
    const { code, detail } = toStop(error, "ip2");
    assert.deepEqual([code, detail], ["loadFailed", "bad line 3"]);
  });
});
