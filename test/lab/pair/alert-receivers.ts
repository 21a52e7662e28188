import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { killGroup, type Lab } from "../index.ts";
import { untilTrue } from "./pair.ts";

/** The client's first address. */
export const CLIENT_ADDRESS = "192.168.33.1";
const MAIL_PORT = 2525;
/** Recipient of a webhook. */
export const HOOK = `http://${CLIENT_ADDRESS}:8090/hook`;
/** What an alert is told of the mail server. */
export const MAIL_SERVER = `${CLIENT_ADDRESS}:${MAIL_PORT}`;

/** A web server that takes everything, and the least of a mail server: mocks of real ones. */
const PROGRAM = `
const { appendFileSync } = require("node:fs");
const [address, mailPort] = process.argv.slice(1);
require("node:http").createServer(async (request, response) => {
  let text = "";
  for await (const part of request) text += part;
  const { authorization } = request.headers;
  const post = { authorization, arrivedAtMs: Date.now(), ...JSON.parse(text) };
  appendFileSync("posts", JSON.stringify(post) + "\\n");
  response.end();
}).listen(8090, address);
require("node:net").createServer((socket) => {
  let isText = false;
  let rest = "";
  socket.write("220 mock\\r\\n");
  socket.on("error", () => {});
  socket.on("data", (bytes) => {
    const lines = (rest + bytes).split("\\r\\n");
    rest = lines.pop();
    for (const line of lines) {
      if (isText) appendFileSync("mails", line + "\\n");
      if (isText && line !== ".") continue;
      socket.write(line === "DATA" ? "354 go on\\r\\n" : "250 taken\\r\\n");
      isText = line === "DATA";
      if (line === "QUIT") socket.end();
    }
  });
}).listen(Number(mailPort), address, () => appendFileSync("mails", ""));
`;

/** The command that runs both servers. They write what arrives into its working folder. */
export function receiversCommand(mailPort: number): readonly [string, ...string[]] {
  return [process.execPath, "-e", PROGRAM, CLIENT_ADDRESS, String(mailPort)];
}

/** What has arrived on the client's side of the network. */
export interface Receivers {
  readonly posts: () => readonly Readonly<Record<string, unknown>>[];
  readonly mails: () => string;
  readonly close: () => void;
}

/** Starts both servers; returns when they listen. */
export async function openReceivers(lab: Lab): Promise<Receivers> {
  const folder = join(lab.folder, "receivers");
  mkdirSync(folder);
  const options = { cwd: folder, stdio: "ignore" } as const;
  const [program, ...words] = receiversCommand(MAIL_PORT);
  const server = lab.client.spawn(program, words, options);
  const read = (name: string): string | null => {
    try {
      return readFileSync(join(folder, name), "utf8");
    } catch {
      return null;
    }
  };
  await untilTrue("the receivers listen", () => read("mails") !== null);
  return {
    posts: () =>
      (read("posts") ?? "")
        .split("\n")
        .filter((line) => line !== "")
        .map((line) => JSON.parse(line)),
    mails: () => read("mails") ?? "",
    close: () => killGroup(server),
  };
}
