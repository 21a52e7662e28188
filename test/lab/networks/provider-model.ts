// A model of a provider's API, and of no real one. It runs on the lab's router.
//   /assign?NODE  routes the address to that node, a moment after it has answered
//   /owner        the node that has it
//   /withdraw     routes it to nobody, before it answers
//   /fail?true    from now on all of them are throttled
import { execFileSync } from "node:child_process";
import { createServer } from "node:http";

/** Providers answer first, and act later. */
const ACTS_AFTER_MS = 300;

const [listened = "", address = "", ...pairs] = process.argv.slice(2);
const hosts = new Map(pairs.map((pair) => [pair.split("=")[0], pair.split("=")[1] ?? ""]));
const state = { owner: "nobody", isFailing: false };

function assign(node: string): void {
  const via = hosts.get(node);
  const route = via === undefined ? ["blackhole", address] : [address, "via", via];
  execFileSync("ip", ["route", "replace", ...route]);
  state.owner = node;
}

createServer(({ url = "" }, answer) => {
  const [path, word = ""] = url.split("?");
  if (path === "/fail") state.isFailing = word === "true";
  else if (state.isFailing) answer.statusCode = 429;
  else if (path === "/assign") setTimeout(assign, ACTS_AFTER_MS, word);
  else if (path === "/withdraw") assign("nobody");
  answer.end(`${state.owner}\n`);
}).listen(8080, listened);
