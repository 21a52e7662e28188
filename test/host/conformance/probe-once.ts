/**
 * Requests pages of the nginx site in a file: the first as the service watch does, the second and
 * the root as a comparison does. Prints their statuses.
 */
import { readFileSync } from "node:fs";
import { listPages } from "../../../agent/core/deployment/index.ts";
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
const watched = served.flatMap(({ pages, port, speaks }) =>
  pages.slice(0, 1).map((page) => probePage({ ...page, ip, port, speaks }, WAIT_MS)),
);
const compared = listPages(served, [])
  .filter((_, at) => at === 0 || at === 2)
  .map((page) => digestPage({ ...page, host: ip }, [], WAIT_MS));
void Promise.all([...watched, ...compared]).then((answers) =>
  process.stdout.write(answers.map((one) => one?.status).join(" ")),
);
