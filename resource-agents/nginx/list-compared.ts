import { existsSync } from "node:fs";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../contract.ts";
import { compareFiles, compareHost, comparePairs } from "../server-process/compared-items.ts";
import { readBuild } from "./build.ts";
import { describeNginx } from "./server.ts";
import { NGINX_UNIT, type NginxSettings } from "./settings.ts";

/** Lists what should be the same on both nodes for this server. */
export async function listNginxCompared(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly ComparedItem[]> {
  const build = await readBuild(context, settings.binary);
  const { config } = await describeNginx(context, settings);
  const paths = [...config.files, ...config.namedFiles, ...settings.unitFiles];
  const files = paths.filter((path) => existsSync(path));
  const modules = [
    ...build.options.filter((word) => /_module|^--with-(?:stream|mail|threads)/.test(word)),
    ...config.modules,
  ];
  return [
    ...compareFiles(files),
    ...comparePairs(config.certificates),
    { kind: "version", name: "nginx", value: build.version || NOT_KNOWN },
    // One by one: a single item for all modules would not say which one differs.
    ...modules.sort().map((name): ComparedItem => ({ kind: "modules", name, value: "there" })),
    ...compareHost([NGINX_UNIT]),
  ];
}
