/** `lbctl backend`: lists the backends of the servers, and takes them out for maintenance. */
import type { BackendMode } from "../../../base/index.ts";
import { someWords } from "../../parse/parse-values.ts";
import { renderBackends } from "../../render/render-backends.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { readBoth } from "./await-backends.ts";
import { checkBackends } from "./check-backends.ts";
import { orderBackends } from "./order-backends.ts";
import { joinHosts } from "./read-backends.ts";

const PLAN = ["--plan", "show which backends are meant, and change nothing"] as const;
const REASON = ["--reason <text>", "say why, for the list and the timeline"] as const;
const UNTIL_HEALTHY = [
  ["--wait [seconds]", "wait until they pass a health check (60 s, or --wait=SECONDS)"],
  ["--health <path>", "check this path or URL, or only the port, in place of the server's check"],
] as const;
const TAKING_OUT = [
  ["--wait [seconds]", "wait until they have no open connections (60 s, or --wait=SECONDS)"],
  [
    "--yes",
    "do not ask for a group's last backend, or before deploying the lines that httpd needs",
  ],
  ["--force", "go on although other lines lead to them, or a setting harms their clients"],
  REASON,
  PLAN,
  FORMAT,
] as const;
const OPTIONS = {
  drain: [
    ["--idle <seconds>", "with --wait, also until they have had no request for so long"],
    ...TAKING_OUT,
  ],
  maint: TAKING_OUT,
  ready: [...UNTIL_HEALTHY, REASON, PLAN, FORMAT],
} as const;

export const BACKEND_COMMAND: CommandSpec = {
  name: "backend",
  summary: "list the backends, or take one out for maintenance",
  options: [FORMAT],
  run: list,
  commands: [
    {
      name: "list",
      summary: "show the backends with their state on both hosts",
      options: [FORMAT],
      run: list,
    },
    order("drain", "drain", "send these backends no new clients; sticky sessions stay"),
    order("disable", "maint", "send these backends no more requests; open ones finish"),
    order("enable", "ready", "send requests to these backends again"),
    {
      name: "check BACKEND...",
      summary: "check the health of these backends now, also while they are out",
      options: UNTIL_HEALTHY,
      progress: "Asking both hosts",
      run: (call, words) => checkBackends(call, someWords(words, "backend check BACKEND...")),
    },
  ],
};

function order(word: string, mode: BackendMode, summary: string): CommandSpec {
  const name = `${word} BACKEND...`;
  return {
    name,
    summary,
    options: OPTIONS[mode],
    progress: "Asking both hosts",
    run: (call, words) => orderBackends(call, someWords(words, `backend ${name}`), mode),
  };
}

async function list(call: Call): Promise<void> {
  call.show(joinHosts(await readBoth(call, { depth: "tried" })), renderBackends);
}
