/** `lbctl resource put-back`: brings back the files that a command has replaced or removed. */
import { someWords } from "../../parse/parse-values.ts";
import type { CommandSpec } from "../command-kit.ts";

export const PUT_BACK_COMMAND: CommandSpec = {
  name: "put-back COPY...",
  summary:
    "bring back files that a deployment, rollback, restore or join has kept on this host; " +
    "COPY is the folder that it has named, or a path in it",
  options: [
    ["--plan", "list the files, and change nothing"],
    ["--full", "list all files"],
  ],
  run: async (call, words) => {
    const { putCopiesBack } = await import("../../init/put-copies-back.ts");
    putCopiesBack(call, someWords(words, "resource put-back COPY..."));
  },
};
