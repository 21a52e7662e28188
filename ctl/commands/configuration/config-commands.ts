/** `lbctl config`: the whole configuration. */

import { renderConfig } from "../../render/configuration/render-config.ts";
import type { Call } from "../call.ts";
import { CONFLICT_COMMAND } from "../cluster/conflict-commands.ts";
import { type CommandSpec, FORMAT, SHOW_SECRETS } from "../command-kit.ts";
import { HISTORY_COMMANDS } from "./history-commands.ts";

export const CONFIG_COMMAND: CommandSpec = {
  name: "config",
  summary: "show, back up or restore the whole configuration",
  options: [SHOW_SECRETS, FORMAT],
  run: showConfig,
  commands: [
    {
      name: "show",
      summary: "the same as lbctl config",
      options: [SHOW_SECRETS, FORMAT],
      run: showConfig,
    },
    ...HISTORY_COMMANDS,
    CONFLICT_COMMAND,
  ],
};

function showConfig(call: Call): Promise<void> {
  return call.withAgent(async (agent) => {
    const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
    const { clusterName, release } = status;
    await call.showParameters({ clusterName, release, ...cib }, (all) => renderConfig(all, status));
  });
}
