import { createInterface } from "node:readline";
import { Writable } from "node:stream";

const LINE_MAX_CHARACTERS = 65_536;

/**
 * The first line of standard input that is not blank, cut at a limit. A terminal shows none of it,
 * and takes lines longer than the 4095 characters that its own editing does. Control-C ends the
 * process.
 */
export async function readSecretLine(input: NodeJS.ReadStream): Promise<string> {
  return input.isTTY ? readHidden(input) : readPlain(input);
}

function readHidden(input: NodeJS.ReadStream): Promise<string> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input, output: nowhere, terminal: true, historySize: 0 });
  return new Promise((resolve) => {
    reader.on("line", (line) => {
      if (line.trim() === "") return;
      resolve(line);
      reader.close();
    });
    reader.once("SIGINT", () => {
      reader.close(); // Gives the terminal its echo back.
      process.kill(process.pid, "SIGINT");
    });
    reader.once("close", () => resolve("")); // The end of the input, as by Control-D.
  });
}

async function readPlain(input: NodeJS.ReadStream): Promise<string> {
  let text = "";
  for await (const chunk of input) {
    text += String(chunk);
    if (text.trimStart().includes("\n") || text.length > LINE_MAX_CHARACTERS) break;
  }
  return text.trimStart().split("\n")[0] ?? "";
}
