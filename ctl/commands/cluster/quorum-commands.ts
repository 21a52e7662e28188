/** `lbctl quorum`: the votes, the witness, and going on without the other node. */

import { readClusterConfig } from "../../host/cluster-texts.ts";
import { renderQuorum, renderQuorumConfig } from "../../render/status/render-quorum.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, IGNORED_FORCE, WAIT } from "../command-kit.ts";
import { showPart } from "../status-commands.ts";
import { DEVICE_COMMAND } from "./device-commands.ts";

export const QUORUM_COMMAND: CommandSpec = {
  name: "quorum",
  summary: "show votes, manage the witness, or continue without the other node",
  options: [FORMAT],
  run: showPart(renderQuorum),
  commands: [
    {
      name: "status",
      summary: "show votes and members",
      options: [FORMAT],
      run: showPart(renderQuorum),
    },
    {
      name: "config",
      summary: "show the quorum settings in this host's cluster.yaml",
      options: [FORMAT],
      run: async (call) => {
        const { quorum: votes, witness } = await readClusterConfig(call.paths.etc);
        const facts = witness === undefined ? votes : { ...votes, witness };
        call.show(facts, renderQuorumConfig);
      },
    },
    DEVICE_COMMAND,
    {
      name: "unblock",
      summary:
        "continue without a node that you know is off; do not wait for it, or for the witness",
      options: [IGNORED_FORCE, WAIT],
      run: unblock,
    },
  ],
};

function unblock(call: Call): Promise<void> {
  return call.withAgent((agent) =>
    call.doAndWait(agent, async () => {
      const { nodes } = await agent.getStatus();
      if (nodes.every(({ isOnline }) => isOnline) && !call.isPlanned()) {
        return call.terminal.out("Nothing was waiting: both nodes are online");
      }
      call.printNotes(await agent.runCommand({ kind: "unblockQuorum" }));
      call.terminal.out("Waiting for nodes canceled");
    }),
  );
}
