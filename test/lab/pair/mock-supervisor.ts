import type { Host } from "../index.ts";
import { must } from "./pair.ts";

/** A mock of systemd: it starts the agent again, and a reset only leaves a mark for the test. */
export async function supervise(host: Host): Promise<void> {
  const mock = "printf '#!/bin/sh\\necho \"$@\" >/run/asked\\n' >/run/mock; chmod 755 /run/mock";
  await must(host, `${mock}; mount --bind /run/mock $(command -v systemctl)`);
  await must(host, "systemctl mocked && grep -q mocked /run/asked && rm /run/asked");
  const isGone = "! kill -0 $(cat /run/lb-cluster/agent.pid) 2>/dev/null";
  const start = "NOTIFY_SOCKET=/run/none lbctl cluster start";
  host.spawn("sh", ["-c", `while :; do if ${isGone}; then ${start}; fi; sleep 0.05; done`]);
}
