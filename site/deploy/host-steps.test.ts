import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { load } from "./host-steps.ts";

// The agent and the server are mocks.
suite("loading the first files of a host", () => {
  test("a start that hangs on the former files is waited for, and then repeated", async () => {
    let busyPolls = 5;
    const commands: string[] = [];
    const host = {
      node: "ip2",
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
});
