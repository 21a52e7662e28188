import { resolve } from "node:path";
import type { ResourceAgentContext } from "../contract.ts";
import { askBinary, knownAnswer, parseServerVersion } from "../server-process/server-version.ts";

/** Build settings of a binary: where it looks for its files. */
export interface NginxBuild {
  /** The words that `nginx -V` prints, by which two hosts are compared. */
  readonly version: string;
  readonly options: readonly string[];
  readonly prefix: string;
  readonly configFile: string;
  readonly pidFile: string;
  readonly errorLog: string;
  readonly accessLog: string;
}

/** The build of most packages: used while the binary cannot be asked. */
export const USUAL_BUILD: NginxBuild = {
  version: "",
  options: [],
  prefix: "/usr/share/nginx",
  configFile: "/etc/nginx/nginx.conf",
  pidFile: "/run/nginx.pid",
  errorLog: "stderr",
  accessLog: "/var/log/nginx/access.log",
};

/** Asks the binary once, and again only when the file has changed. */
export async function readBuild(
  context: ResourceAgentContext,
  binary: string,
): Promise<NginxBuild> {
  const answer = await askBinary(context, binary, "-V");
  return answer === null ? USUAL_BUILD : parseBuild(answer);
}

/** The cached answer of the binary, or the usual paths if it has not been asked. */
export function knownBuild(binary: string): NginxBuild {
  const answer = knownAnswer(binary, "-V");
  return answer === null ? USUAL_BUILD : parseBuild(answer);
}

/** Parses what `nginx -V` prints. Paths that it leaves out get the defaults of nginx's sources. */
export function parseBuild(text: string): NginxBuild {
  const line = /^configure arguments:(.*)$/m.exec(text)?.[1] ?? "";
  const options = (line.match(/--(?:[^\s'"]|'[^']*'|"[^"]*")+/g) ?? []).map((word) =>
    word.replace(/'([^']*)'|"([^"]*)"/g, "$1$2"),
  );
  const option = (name: string): string | null =>
    options.find((word) => word.startsWith(`--${name}=`))?.slice(name.length + 3) ?? null;
  const prefix = option("prefix") ?? "/usr/local/nginx";
  const errorLog = option("error-log-path") ?? "logs/error.log";
  return {
    version: parseServerVersion(text)?.text ?? "",
    options,
    prefix,
    configFile: resolve(prefix, option("conf-path") ?? "conf/nginx.conf"),
    pidFile: resolve(prefix, option("pid-path") ?? "logs/nginx.pid"),
    errorLog: errorLog === "stderr" ? errorLog : resolve(prefix, errorLog),
    accessLog: resolve(prefix, option("http-log-path") ?? "logs/access.log"),
  };
}
