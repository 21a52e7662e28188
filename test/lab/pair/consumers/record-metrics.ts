/**
 * Writes the metrics that a real pair of corosync and Pacemaker gives into `pacemaker.metrics`:
 * bash scripts/setup.sh import && node --import=tsx test/lab/pair/consumers/record-metrics.ts
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { prepareHosts, startOldDaemons } from "../../../long/old-pair/old-pair.ts";
import { openPair } from "../pair.ts";
import { failSpare, makeWatched, readMetrics } from "./watched-pair.ts";

const pair = await openPair({ secondLink: true });
try {
  await prepareHosts(pair);
  await startOldDaemons(pair);
  await makeWatched(pair.first, (line) => line);
  await failSpare(pair.first, (line) => line);
  const lines = await readMetrics(pair.first, "/usr/sbin");
  writeFileSync(join(import.meta.dirname, "pacemaker.metrics"), `${lines.join("\n")}\n`);
} finally {
  await pair.lab.close();
}
