/** The backends and clients of a drawn site, as a program for the lab's client. */
import { VIRTUAL_IP } from "../../lab/index.ts";
import { GATEWAY } from "../../lab/pair/watched-site.ts";
import { NOTE_REQUEST } from "../../lab/watch/requests.ts";
import { type DrawnSite, ODD_CLIENT } from "./draw-site.ts";

export const CLIENTS = Array.from({ length: 8 }, (_, at) => `10.1.0.${at + 2}`);

/** It prints `probe`, `good` or `bad` for each request. Clients begin after a line of input. */
export function renderTraffic(site: DrawnSite): string {
  return `${NOTE_REQUEST}
  const http = require("node:http");
  const [site, clients] = ${JSON.stringify([site, CLIENTS])};
  let [others, sent] = [0, 0];
  const answer = ({ url, headers, socket }, response) => {
    if (headers["user-agent"] === "lb-cluster-watch") console.log("probe");
    const isKnown = url.startsWith("/api/");
    if (!isKnown && site.backends === "close") return socket.destroy();
    const odd = { refuse: 405, fail: 500, flaky: others++ % 4 === 0 ? 500 : 200 }[site.backends];
    const status = url === "/api/broken" ? 500 : url === "/api/none" ? 404 : isKnown ? 200 : odd;
    setTimeout(() => response.writeHead(status ?? 200).end(), site.backends === "slow" ? 700 : 0);
  };
  for (const port of [8080, 8081]) {
    const read = (request, response) => request.resume().on("end", () => answer(request, response));
    http.createServer({ keepAliveTimeout: 600000 }, read).listen(port, "${GATEWAY}");
  }
  const agent = site.keepAlive && new http.Agent({ keepAlive: true, timeout: 4000 });
  const ask = (path, localAddress, onEnd) => {
    const how = { agent, localAddress, path, method: site.bytes ? "POST" : "GET" };
    http
      .request({ ...how, host: "${VIRTUAL_IP}", signal: AbortSignal.timeout(5000) })
      .on("response", (one) => onEnd(one.resume().statusCode === 200 ? "good" : "bad"))
      .on("error", () => onEnd("bad"))
      .end(site.bytes && Buffer.alloc(site.bytes));
  };
  const long = "long?" + "a".repeat(7000);
  const path = { crawler: "all", broken: "broken", scanner: "none", long }[site.odd];
  process.stdin.once("data", () => {
    const next = (note = noteRequest()) =>
      ask(site.path ?? "/api/item", clients[sent++ % clients.length], (word) => {
        note(word === "good");
        console.log(word);
      });
    setInterval(next, 1000 / site.perSecond);
    if (path) setInterval(() => ask("/api/" + path, "${ODD_CLIENT}", () => {}), 50);
  });`;
}
