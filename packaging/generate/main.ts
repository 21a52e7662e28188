/**
 * `main.ts FOLDER DAY`: generates the manual pages (`man/`) and shell completions (`completion/`)
 * of the packages from the code.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { RELEASE } from "../../agent/core/model/index.ts";
import { listBuiltInResourceAgents } from "../../resource-agents/index.ts";
import { readCommandTree } from "./command-tree.ts";
import { renderBashCompletion } from "./completion/bash-completion.ts";
import { listCompleted } from "./completion/completed-words.ts";
import { renderFishCompletion } from "./completion/fish-completion.ts";
import { renderZshCompletion } from "./completion/zsh-completion.ts";
import {
  renderAgentDaemonPage,
  renderClusterFilePage,
  renderPropertiesPage,
} from "./daemon-pages.ts";
import { renderLbctlPage, renderResourceAgentPages } from "./lbctl-page.ts";

const [, , folder = "", day = ""] = process.argv;
if (folder === "" || !/^\d{4}-\d\d-\d\d$/.test(day)) {
  throw new Error("usage: main.ts FOLDER DAY, such as 2026-11-21");
}

const about = { day, release: RELEASE };
const tree = readCommandTree();
const commands = listCompleted(tree);
const agents = listBuiltInResourceAgents().map(({ metadata }) => metadata);
const files: readonly (readonly [path: string, text: string])[] = [
  ["man/lbctl.8", renderLbctlPage(tree, about)],
  ["man/lb-agent.8", renderAgentDaemonPage(about)],
  ["man/lb-properties.7", renderPropertiesPage(about)],
  ["man/lb-cluster.yaml.5", renderClusterFilePage(about)],
  ...renderResourceAgentPages(agents, about).map(
    ({ name, text }) => [`man/${name}.7`, text] as const,
  ),
  ["completion/lbctl.bash", renderBashCompletion(commands)],
  ["completion/_lbctl", renderZshCompletion(commands)],
  ["completion/lbctl.fish", renderFishCompletion(commands)],
];
for (const [path, text] of files) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}
