/** Requests an nginx site as the watch and a comparison do, and prints the statuses. */
import { readFileSync } from "node:fs";
import { joinPages, listPages } from "../../../agent/core/deployment/index.ts";
import { planProbes } from "../../../agent/core/service-watch/index.ts";
import { probePage } from "../../../agent/shell/service-probes/index.ts";
import {
  findServed,
  parseListen,
  parseNginxConfig,
} from "../../../resource-agents/nginx/read-config.ts";
import { digestPage } from "../../../site/deploy/page-content.ts";

const WAIT_MS = 60_000;
const ip = "127.0.0.1";
const directives = parseNginxConfig(`http { ${readFileSync(process.argv[2] ?? "", "utf8")} }`);
const { served } = findServed(directives, { parseListen, ofPrefix: String, accessLog: "" });
const context = {
  servers: [{ resource: "web", runsHere: true, runsThere: false }],
  addresses: [{ ip: "192.0.2.20", nic: "", holder: "here", peerIp: "" } as const],
  known: [{ resource: "web", pid: null, listeners: served, groups: [] }],
  ...{ paths: [], skipped: [], movesRoutes: false },
};
const watched = planProbes(context, []).flatMap(({ means, subject: { port } }) =>
  means.kind === "page" ? probePage({ ...means, port }, WAIT_MS) : [],
);
const compared = joinPages([], listPages(served, [])).map((page) =>
  digestPage({ ...page, host: ip }, [], WAIT_MS),
);
void Promise.all([...watched, ...compared]).then((answers) =>
  process.stdout.write(answers.map((one) => one?.status).join(" ")),
);
