import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { killGroup } from "../index.ts";
import { formPair, must, openPair, type Pair, until } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** The screen, the cursor and long lines as they were. */
const LEAVE = "\u001b[?7h\u001b[?25h\u001b[?1049l";

/** A real terminal of 80 by 24 on a host, in which `lbctl mon` runs. */
class Terminal {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  output = "";

  constructor({ first }: Pair, environment = "TERM=xterm") {
    const command = `${environment} lbctl mon; printf "\nstatus %s\n" $?`;
    const line = `stty rows 24 cols 80; stty -g; ${command}; stty -g`;
    this.#child = first.spawn("script", ["-qec", line, "/dev/null"]);
    this.#closed = once(this.#child, "close");
    this.#child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.output += text;
    });
  }

  /** Rows of the last page that was drawn, without colours. */
  get rows(): readonly string[] {
    const page = this.output.split("\u001b[H").at(-1) ?? "";
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what a terminal gets.
    return page.replaceAll(/\u001b\[[\d;?]*[a-zA-Z]/g, "").split("\r\n");
  }

  async shows(wanted: RegExp): Promise<void> {
    await until(`the screen shows ${wanted}`, async () => {
      const text = this.rows.join("\n");
      // A page may arrive in pieces.
      const isWhole = this.rows.length === 24;
      return isWhole && wanted.test(text) ? { value: true, why: "" } : { why: text };
    });
    assert.ok(this.rows.every((row) => row.length <= 80));
  }

  type(keys: string): void {
    this.#child.stdin?.write(keys);
  }

  /** Waits for the end; returns the status of `lbctl mon`. */
  async ended(): Promise<string> {
    await this.#closed;
    const [before] = this.output.split("\r\n");
    const [after, status] = this.output.trimEnd().split("\r\n").toReversed();
    assert.equal(after, before, "the terminal is set as before");
    return status ?? "";
  }

  close(): void {
    killGroup(this.#child);
  }
}

suite("pair: lbctl mon on a terminal", function () {
  this.timeout(400_000);
  let pair: Pair;
  const opened: Terminal[] = [];

  const open = (environment?: string): Terminal => {
    const terminal = new Terminal(pair, environment);
    opened.push(terminal);
    return terminal;
  };

  const signal = (name: string) => must(pair.first, `kill -${name} $(pgrep -xf '.*lbctl.* mon')`);

  suiteSetup(async () => {
    pair = await openPair();
    await formPair(pair);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    for (const terminal of opened) terminal.close();
    await pair?.lab.close();
  });

  test("shows what changes, with its event, and gives the terminal back", async () => {
    const terminal = open();
    await terminal.shows(/Online: \[ ip1 ip2 \]/);
    await must(pair.second, "lbctl node standby ip2");
    await terminal.shows(/^> {2}\* Node ip2: standby.*\n>.*root: lbctl node standby ip2/ms);
    terminal.type("q");
    assert.equal(await terminal.ended(), "status 0", terminal.output.slice(-600));
    assert.ok(terminal.output.includes(LEAVE));
  });

  test("says that the agent is gone, and goes on when it is back", async () => {
    const terminal = open();
    await terminal.shows(/Node ip2: standby/);
    await must(pair.first, "lbctl cluster stop");
    await terminal.shows(/^.NO ANSWER from the agent of ip1 since \d\d:\d\d:\d\d/);
    await must(pair.first, "lbctl cluster start");
    await terminal.shows(/^.Nothing is configured/);
    terminal.type("\u0003");
    assert.equal(await terminal.ended(), "status 0", terminal.output.slice(-600));
  });

  test("gives the terminal back when it is ended from outside", async () => {
    const terminal = open();
    await terminal.shows(/Online/);
    await signal("TERM");
    assert.match(await terminal.ended(), /status 143$/);
    assert.ok(terminal.output.includes(LEAVE));
  });

  test("sends no orders to a terminal that takes none", async () => {
    const terminal = open("TERM=dumb");
    await until("a page", async () => {
      const { output } = terminal;
      return output.includes("Node List:") ? { value: true, why: "" } : { why: output };
    });
    await signal("INT");
    assert.equal(await terminal.ended(), "status 0", terminal.output.slice(-600));
    assert.ok(!terminal.output.includes("\u001b"));
  });
});
