/** The part of Cockpit's own script, cockpit.js, that the page uses. */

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

/** Options of `cockpit.spawn`. */
export interface SpawnOptions {
  /** `try`: as root where the user has administrative access, and as the user elsewhere. */
  readonly superuser: "try";
  /** `message`: standard error becomes the message of the failure; `out`: part of the output. */
  readonly err: "message" | "out";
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
