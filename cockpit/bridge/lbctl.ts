/** `lbctl` on the host that Cockpit shows. */
import { ERRORS_AS_JSON, parseCommandError } from "../../base/index.ts";

/** The words that ask for a command's output as data. */
export const JSON_FORMAT = ["--output-format", "json"] as const;

/** The user has no permission for the agent's socket, which is unlikely to change soon. */
export class NoAccess extends Error {}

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

/** Errors as data where the page reads them, and as text where it shows all that is printed. */
const FOR_THE_PAGE: SpawnOptions = {
  superuser: "try",
  err: "message",
  environ: [`${ERRORS_AS_JSON}=1`],
};

export function lbctlOf(cockpit: Cockpit): Lbctl {
  return {
    read: (words) =>
      new Promise((resolve, reject) => {
        cockpit
          .spawn(["lbctl", ...words], FOR_THE_PAGE)
          .then(resolve, (failure: SpawnFailure) => reject(errorOf(failure)));
      }),
    start: (words, take, { withErrors } = { withErrors: false }) => {
      const options: SpawnOptions = withErrors ? { superuser: "try", err: "out" } : FOR_THE_PAGE;
      const program = cockpit.spawn(["lbctl", ...words], options).stream(take);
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
  const told = parseCommandError(message);
  if (told?.code === "no-access") {
    return new NoAccess(
      "You do not have permission to view this pair. Turn on administrative access at the top " +
        "of Cockpit, or log in as a member of the group haclient.",
    );
  }
  const said = told?.lines.join("\n") ?? message.trim();
  return new Error(said === "" ? `lbctl ended with status ${status ?? "unknown"}.` : said);
}

/** Returns a function that takes a text in pieces and calls `use` for each non-empty line. */
export function splitLines(use: (line: string) => void): (piece: string) => void {
  let rest = "";
  return (piece) => {
    const lines = `${rest}${piece}`.split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line !== "") use(line);
  };
}

/** A program that runs on the host; resolves with its output when it succeeds. */
export interface SpawnedProgram extends Promise<string> {
  /** Streams the output as it arrives; the promise then resolves without it. */
  stream(take: (text: string) => void): SpawnedProgram;
  /** Ends the program. */
  close(problem: string): void;
}

/** The value with which a program's promise is rejected. */
export interface SpawnFailure {
  readonly message: string;
  /** `not-found`, `access-denied`, `terminated` and so on; null: it ended by itself. */
  readonly problem: string | null;
  readonly exit_status: number | null;
}

export interface SpawnOptions {
  /** `try`: as root where the user has administrative access, and as the user elsewhere. */
  readonly superuser: "try";
  /** `message`: standard error becomes the message of the failure; `out`: part of the output. */
  readonly err: "message" | "out";
  readonly environ?: readonly string[];
}

/** A right that the user may get or lose while the page is open. */
export interface Permission {
  /** Null: not known yet. */
  readonly allowed: boolean | null;
  addEventListener(name: "changed", call: () => void): void;
}

/** The object that cockpit.js puts into the window. */
export interface Cockpit {
  spawn(words: readonly string[], options: SpawnOptions): SpawnedProgram;
  permission(wanted: { readonly admin: true }): Permission;
}

declare global {
  interface Window {
    readonly cockpit: Cockpit;
  }
}
