import type { ServedListener } from "../contract.ts";
import { joinListeners, toPages } from "../server-process/served-parts.ts";
import type { Directive } from "./directives.ts";

/** Targets that answer a plain request; a WebSocket does not. */
const ASKED_TARGET = /^(?:balancer|https?|h2c?|ajp|fcgi|scgi|uwsgi):\/\//i;

/** Each listener, with the paths that its virtual hosts pass on. `scopes`: directives by host. */
export function findServedListeners(
  listens: readonly { host: string | null; port: number; isTls: boolean; isIpv4Only?: boolean }[],
  scopes: ReadonlyMap<string, readonly Directive[]>,
): readonly ServedListener[] {
  const main = scopes.get("") ?? [];
  const hosts = [...scopes].flatMap(([id, own]) => (id === "" ? [] : [own]));
  return joinListeners(
    listens.map(({ host, port, isTls, isIpv4Only }) => {
      const own = hosts.filter((directives) => isAtPort(directives, port));
      const sites = own.length === 0 ? [main] : own.map((directives) => [...main, ...directives]);
      const isOn = (name: string): boolean =>
        sites.some((site) => /^on$/i.test(lastValue(site, name)));
      const isSecure = isOn("sslengine") || (isTls && own.length === 0);
      return {
        host: host ?? (isIpv4Only === true ? "0.0.0.0" : "*"),
        port,
        speaks: isOn("remoteipproxyprotocol") ? "tcp" : isSecure ? "https" : "http",
        pages: listPages(sites),
      };
    }),
  );
}

/** A host for loopback alone, as for the status page, has no clients. */
function isAtPort([first]: readonly Directive[], port: number): boolean {
  const places = first?.sections.find(({ name }) => name === "virtualhost")?.args ?? [];
  return places.some((place) => {
    const given = /:(\d+)$/.exec(place)?.[1];
    return !/^(?:127\.|\[::1\])/.test(place) && (given === undefined || Number(given) === port);
  });
}

function listPages(sites: readonly (readonly Directive[])[]): ServedListener["pages"] {
  const passed = sites.flatMap((site) => {
    const name = lastValue(site, "servername");
    return site.flatMap(({ name: directive, args, sections }) => {
      if (directive !== "proxypass") return [];
      const location = sections.findLast((one) => one.name === "location")?.args[0];
      const [path = "", target = ""] = location === undefined ? args : [location, ...args];
      return ASKED_TARGET.test(target) ? toPages(name, path) : [];
    });
  });
  return passed.length > 0 ? passed : toPages(lastValue(sites[0] ?? [], "servername"), "/");
}

function lastValue(directives: readonly Directive[], wanted: string): string {
  return directives.findLast(({ name }) => name === wanted)?.args[0] ?? "";
}
