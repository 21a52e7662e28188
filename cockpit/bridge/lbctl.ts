/** `lbctl` on the host that Cockpit shows. */
import type { Cockpit, SpawnFailure } from "./cockpit-api.ts";

/** The user has no permission for the agent's socket, which is unlikely to change soon. */
export class NoAccess extends Error {}

/** A command that runs. */
export interface RunningCommand {
  /** Resolves when it succeeds; rejects with an `Error` that holds its message. */
  readonly ended: Promise<void>;
  /** Ends it as Ctrl-C does. */
  stop(): void;
}

/** Runs commands as root if the user has administrative access, otherwise as the user. */
export interface Lbctl {
  /** Resolves with the output; rejects with an `Error` that holds the command's message. */
  read(words: readonly string[]): Promise<string>;
  /** Streams the output as it arrives; with `withErrors`, standard error too. */
  start(
    words: readonly string[],
    take: (text: string) => void,
    options?: { readonly withErrors: boolean },
  ): RunningCommand;
}

/** The commands of the host behind this page. */
export function lbctlOf(cockpit: Cockpit): Lbctl {
  return {
    read: (words) =>
      new Promise((resolve, reject) => {
        cockpit
          .spawn(["lbctl", ...words], { superuser: "try", err: "message" })
          .then(resolve, (failure: SpawnFailure) => reject(errorOf(failure)));
      }),
    start: (words, take, { withErrors } = { withErrors: false }) => {
      const err = withErrors ? "out" : "message";
      const program = cockpit.spawn(["lbctl", ...words], { superuser: "try", err }).stream(take);
      const ended = new Promise<void>((resolve, reject) => {
        program.then(
          () => resolve(),
          (failure: SpawnFailure) => reject(errorOf(failure)),
        );
      });
      return { ended, stop: () => program.close("terminated") };
    },
  };
}

/** The message to show for a failure: that of `lbctl`, unless Cockpit has a better remedy. */
export function errorOf({ message, problem, exit_status: status }: SpawnFailure): Error {
  if (problem === "not-found") {
    return new Error("lbctl is not installed on this host: install the lb-cluster package.");
  }
  const said = message.trim();
  if (/^Error: no permission for \S+agent\.sock: /.test(said)) {
    return new NoAccess(
      "You do not have permission to view this pair: turn on administrative access at the top " +
        "of Cockpit, or log in as a member of the group haclient.",
    );
  }
  return new Error(said === "" ? `lbctl ended with status ${status ?? "unknown"}.` : said);
}
