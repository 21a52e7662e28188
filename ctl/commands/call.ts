/** One call of a command: reads its options, shows facts and makes changes. */

import {
  type Change,
  type Cib,
  type Command as ClusterCommand,
  type ClusterStatus,
  isReleasedWord,
} from "../../agent/core/model/index.ts";
import { asList, HIDDEN, hideSecrets, visibleLine } from "../../base/index.ts";
import type { AgentClient, ApplyOptions } from "../agent-client/connect.ts";
import { refused, unreachable } from "../ctl-error.ts";
import { type ShownLine, wholeLine } from "../render/shown-line.ts";
import type { Session } from "../session.ts";
import { inLines, renderJson } from "../shown-facts.ts";
import { withProgress } from "../terminal/progress.ts";
import { parseWait, waitAndReport } from "./wait-until-stable.ts";

/** Options of one call, by their camelCase names. */
export type Options = Readonly<Record<string, unknown>>;

/** Makes a text, or the lines of a page, of the facts that a command shows. */
export type Render<Facts> = (facts: Facts) => string | readonly ShownLine[];

interface Showing<Facts> {
  /** The facts without their secrets; absent: secrets are known by their names alone. */
  readonly hidden?: Facts;
  /** True: more output follows, so JSON is printed on a single line. */
  readonly isOneOfMany?: boolean;
}

/** True for root, who can read the cluster's files and so every secret in them. */
export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** The session, with the options that were given to the command. */
export class Call implements Session {
  readonly file: Session["file"];
  readonly paths: Session["paths"];
  readonly terminal: Session["terminal"];
  readonly runProgram: Session["runProgram"];
  readonly withAgent: Session["withAgent"];
  readonly options: Options;

  constructor(session: Session, options: Options) {
    this.file = session.file;
    this.paths = session.paths;
    this.terminal = session.terminal;
    this.runProgram = session.runProgram;
    this.withAgent = session.withAgent;
    this.options = options;
  }

  /** The same call, as if these options had been given too. */
  with(more: Options): Call {
    return new Call(this, { ...this.options, ...more });
  }

  has(name: string): boolean {
    return this.options[name] !== undefined && this.options[name] !== false;
  }

  /** The text of an option; undefined when it was not given. */
  text(name: string): string | undefined {
    const value = this.options[name];
    return typeof value === "string" ? value : undefined;
  }

  /** The values of an option that may be repeated. */
  texts(name: string): readonly string[] {
    return asList(this.options[name]).map(String);
  }

  /** Milliseconds of `--wait`; null when it was not given. */
  waitMs(): number | null {
    return parseWait(this.options["wait"]);
  }

  /** True when the effects are only to be shown; pcs calls this `--simulate`. */
  isPlanned(): boolean {
    return this.has("plan") || this.has("simulate");
  }

  /** True for `--output-format json`; throws for a format that is not known. */
  isJson(): boolean {
    const format = this.text("outputFormat") ?? "text";
    if (format === "json" || format === "text") return format === "json";
    // A form of pcs, for scripts that make the same configuration again.
    const commands = format === "cmd" ? "; 'lbctl cib export --format pcs' prints commands" : "";
    throw refused(`'${format}' is not a valid output format, use 'text', 'json'${commands}`);
  }

  /** True when secrets are to be shown; throws for everybody but root. */
  isShowingSecrets(): boolean {
    if (!this.has("showSecrets")) return false;
    if (!isRoot()) throw unreachable("--show-secrets: passwords are shown only to root");
    return true;
  }

  getCib(): Promise<Cib> {
    return this.withAgent((agent) => agent.getCib());
  }

  getStatus(): Promise<ClusterStatus> {
    return this.withAgent((agent) => agent.getStatus());
  }

  /** Like `show`, for resource parameters: the agents' metadata say which ones are secrets. */
  async showParameters<Facts>(facts: Facts, render: Render<Facts>): Promise<void> {
    if (this.isShowingSecrets()) return this.show(facts, render);
    const { hideParameterSecrets } = await import("../parameter-secrets.ts");
    this.show(facts, render, { hidden: await hideParameterSecrets(facts) });
  }

  /**
   * Prints facts as JSON, or as the text that `render` makes of them with each value in one line.
   * Secrets are hidden unless `--show-secrets` is given.
   */
  show<Facts>(facts: Facts, render: Render<Facts>, how: Showing<Facts> = {}): void {
    const { terminal } = this;
    const shown = this.isShowingSecrets() ? facts : (how.hidden ?? hideSecrets(facts));
    if (!this.isJson()) {
      const page = render(inLines(shown));
      if (page === "") return; // An empty line would be taken for one of the things listed.
      if (typeof page === "string") terminal.out(page);
      else if (terminal.page !== undefined) terminal.page(page);
      else terminal.out(page.map(wholeLine).join("\n"));
      return;
    }
    const indent = how.isOneOfMany === true ? 0 : 2;
    const json = renderJson(shown, indent);
    terminal.data(json);
    // Neither a program nor a later import may take the placeholder for the value.
    if (json !== renderJson(facts, indent)) {
      const whole = '"lbctl config --show-secrets" shows them to root';
      terminal.err(`Warning: secret values are ${HIDDEN}; ${whole}`);
    }
  }

  /** Connects, makes the changes, prints the notes, and waits with `--wait`. */
  change(changes: readonly Change[]): Promise<void> {
    return this.withAgent((agent) => this.apply(agent, changes));
  }

  /** Makes changes and prints the cluster's notes; waits with `--wait`. */
  apply(agent: AgentClient, changes: readonly Change[], how: ApplyOptions = {}): Promise<void> {
    return this.doAndWait(agent, async () => {
      const { notes } = await agent.apply(changes, { isForced: this.has("force"), ...how });
      this.printNotes(notes);
    });
  }

  /** Runs a cluster command and prints its notes; waits with `--wait`. */
  runCommand(agent: AgentClient, command: ClusterCommand): Promise<void> {
    return this.doAndWait(agent, async () => this.printNotes(await agent.runCommand(command)));
  }

  /** Calls `act`; with `--wait` it then waits for the cluster and reports what happened. */
  async doAndWait(agent: AgentClient, act: () => Promise<void>): Promise<void> {
    const limitMs = this.waitMs();
    if (limitMs === null) return act();
    const before = await agent.getStatus();
    await withProgress("Waiting for the cluster", act);
    const outlastsDrain = this.options["wait"] === true;
    await waitAndReport(agent, this.terminal, { before, limitMs, outlastsDrain });
  }

  /** Prints the cluster's notes; warnings go to standard error, as with pcs. */
  printNotes(notes: readonly string[]): void {
    for (const note of notes) {
      if (isReleasedWord("warning-note", note)) this.terminal.err(visibleLine(note));
      else this.terminal.out(visibleLine(note));
    }
  }
}
