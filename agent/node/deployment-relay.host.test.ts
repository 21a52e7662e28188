// It needs flock, which quick tests do not have.
import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { askDeployer } from "../../proto/ask-deployer.ts";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { initialAgent } from "../core/agent/index.ts";
import { DEPLOY_SOCKET } from "../core/deployment/index.ts";
import { DeploymentRelay } from "./deployment-relay.ts";

suite("the relay to lb-deploy", () => {
  let folder: SiteFolder;
  let relay: DeploymentRelay;
  const askTwice = async (program: string) => {
    folder.put({ "lb-deploy.cjs": program });
    await relay.open();
    return Promise.all([1, 2].map(() => askDeployer(folder.at(DEPLOY_SOCKET), {})));
  };

  setup(() => {
    folder = new SiteFolder();
    const { top } = folder;
    const state = initialAgent(EXAMPLE_START, 0, 0);
    relay = new DeploymentRelay({
      ...{ stateFolder: top, runFolder: top, configFolder: top, programFolder: top },
      ...{ log: Object({ write: assert.fail }), state: () => state, handle: () => assert.fail() },
      ...{ backends() {}, send() {}, onProbing() {} },
    });
  });
  teardown(() => {
    relay.close();
    folder.remove();
  });

  test("hands each client over", async () => {
    const program = `let left = 2;
      process.on("message", (_, socket) => socket?.end("7\\n", () => --left || process.exit()));`;
    assert.deepEqual(await askTwice(program), [7, 7]);
  });

  test("lets no client wait for a process that has ended before it took them", async () => {
    assert.deepEqual(await askTwice('process.kill(process.pid, "SIGKILL")'), [null, null]);
  });
});
