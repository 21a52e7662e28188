/** Prometheus' own checker, from Debian's package. */
import { spawnSync } from "node:child_process";
import { fetchFile } from "../../host/packaging/fetched-file.ts";

/** Everything that `promtool` says, and its exit status. */
export function runPromtool(args: readonly string[], input = "") {
  const promtool = fetchFile({ packageName: "prometheus", path: "usr/bin/promtool" });
  const { status, stdout, stderr } = spawnSync(promtool, args, { input, encoding: "utf8" });
  return { status, said: `${stdout}${stderr}` };
}
