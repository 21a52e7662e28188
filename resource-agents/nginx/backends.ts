/** The upstreams of nginx. It takes no orders while it runs, so its files tell all. */
import { realpathSync } from "node:fs";
import type { ListedBackend, ListedGroups } from "../../base/index.ts";
import { isTouched } from "../../linux/host-checks/index.ts";
import type { LoadedServer } from "../../linux/loaded-server.ts";
import { findTargets, parseBackend } from "../../linux/web-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { readBuild } from "./build.ts";
import { type Directive, listPassedValues, readNginxConfig } from "./read-config.ts";
import { readNginxSettings } from "./settings.ts";

/** By resource: the upstreams of the files that the running server has loaded. */
const known = new Map<string, { readonly generation: string; readonly listed: ListedGroups }>();

/** An edit counts once the server has loaded it. If it hides what was loaded, no mode is known. */
export async function listUpstreams(
  context: ResourceAgentContext,
  loaded: LoadedServer | null,
): Promise<ListedGroups | null> {
  const last = known.get(context.resource);
  if (last !== undefined && last.generation === loaded?.generation) return last.listed;
  const read = readNginxSettings(context);
  if (read.kind === "refused") return null;
  const build = await readBuild(context, read.settings.binary);
  const { directives, files } = readNginxConfig(read.settings, build).readTree();
  const listed = summarizeUpstreams(directives);
  if (loaded === null) return listed;
  if (files.some((path) => isTouched(loaded, path))) {
    const groups = listed.groups.map(({ name, members }) => ({
      name,
      members: members.map((one) => ({ ...one, mode: null })),
    }));
    return { ...listed, groups };
  }
  known.set(context.resource, { generation: loaded.generation, listed });
  return listed;
}

/** The upstreams in the directives of the main context, and the lines that bypass them. */
export function summarizeUpstreams(directives: readonly Directive[]): ListedGroups {
  const contexts = directives.map(({ block }) => block ?? []);
  const upstreams = contexts.flat().filter(({ name }) => name === "upstream");
  const groups = upstreams.map(({ args: [group = ""], block }) => ({
    name: group,
    members: (block ?? []).flatMap((line) =>
      line.name === "server" ? toBackend(group, line) : [],
    ),
  }));
  const names = new Set(groups.map(({ name }) => name.toLowerCase()));
  const values = contexts.flatMap(listPassedValues);
  const routes = values.flatMap(({ line, value, variable }) => {
    const text = `${variable === null ? line.name : `the map of ${variable}`} at ${line.place}`;
    return findTargets(value).flatMap((one) => (names.has(one.host) ? [] : { ...one, text }));
  });
  const secure = new Set(
    values.flatMap(({ value }) => /^(?:https|grpcs):\/\/([^/$]+)/.exec(value)?.[1] ?? []),
  );
  const withTls = groups.flatMap(({ name, members }) => (secure.has(name) ? members : []));
  return { groups, routes, withTls: new Set(withTls.map(({ name }) => name)) };
}

function toBackend(group: string, { args, place }: Directive): ListedBackend {
  const [address = "", ...words] = args;
  return {
    name: `${group}/${address}`,
    ...(parseBackend(address, 80) ?? { host: address.replace(/^unix:/, ""), port: 0 }),
    mode: words.includes("down") ? "maint" : "ready",
    control: "files",
    weight: Number(/(?:^| )weight=(\d+)/.exec(words.join(" "))?.[1] ?? 1),
    ...(words.includes("backup") && { isBackup: true }),
    ...(place && { place: place.replace(/^.*(?=:)/s, withoutLinks) }),
  };
}

/** An editor would replace a link, such as those in sites-enabled, by a file. */
function withoutLinks(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
