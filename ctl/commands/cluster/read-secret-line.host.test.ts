import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { pathToFileURL } from "node:url";
import { test } from "mocha";

const SECRET = `lbc2:${"0123456789".repeat(500)}`;
const MODULE = pathToFileURL("ctl/commands/cluster/read-secret-line.ts").href;
/** Says what it has read by its length and its end, and so never as a whole. */
const PROGRAM = `import(${JSON.stringify(MODULE)}).then(async ({ readSecretLine }) => {
  const reading = readSecretLine(process.stdin);
  console.log("ready"); // The terminal shows nothing any more.
  const line = await reading;
  console.log("read " + line.length + " " + line.slice(-3));
});`;

/** Runs the program on a terminal of its own, types when it is ready, and returns what is shown. */
async function typeAtTerminal(text: string): Promise<string> {
  const command = `${process.execPath} --import=tsx --eval "$PROGRAM"`;
  const child = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"], {
    stdio: ["pipe", "pipe", "inherit"],
    env: { ...process.env, PROGRAM },
  });
  let shown = "";
  child.stdout.setEncoding("utf8").on("data", (part: string) => {
    const wasReady = shown.includes("ready");
    shown += part;
    if (!wasReady && shown.includes("ready")) child.stdin.write(text);
  });
  await new Promise((resolve) => child.once("close", resolve));
  return shown;
}

test("a secret typed at a terminal is not shown, and may be longer than its lines", async () => {
  const shown = await typeAtTerminal(`${SECRET}\r`);
  assert.match(shown, /read 5005 789/);
  assert.ok(!shown.includes("0123456789"), shown);
});

test("blank lines that were copied along with it are passed over", async () => {
  assert.match(await typeAtTerminal(`\r  \r${SECRET}\r`), /read 5005 789/);
  const input = `\r\n  \n${SECRET}\nmore\n`;
  const piped = spawnSync(process.execPath, ["--import=tsx", "--eval", PROGRAM], { input });
  assert.match(String(piped.stdout), /read 5005 789/);
});
