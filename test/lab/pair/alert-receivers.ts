import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { killGroup, type Lab } from "../index.ts";
import { untilTrue } from "./pair.ts";

/** The client's first address. */
const ADDRESS = "192.168.33.1";
/** Recipient of a webhook. */
export const HOOK = `http://${ADDRESS}:8090/hook`;
/** What an alert is told of the mail server. */
export const MAIL_SERVER = `${ADDRESS}:2525`;

/** A web server that takes everything, and the least of a mail server: mocks of real ones. */
const PROGRAM = `
const { appendFileSync } = require("node:fs");
const [address] = process.argv.slice(1);
require("node:http").createServer(async (request, response) => {
  let text = "";
  for await (const part of request) text += part;
  const { authorization } = request.headers;
  appendFileSync("posts", JSON.stringify({ authorization, ...JSON.parse(text) }) + "\\n");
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
}).listen(2525, address, () => appendFileSync("mails", ""));
`;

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
  const server = lab.client.spawn(process.execPath, ["-e", PROGRAM, ADDRESS], options);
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
