import { join } from "node:path";

const FOLDER = "/run/systemd/system";
const FILE_NAME = "50-lb-cluster.conf";

/** The path of the drop-in that a unit has while the cluster runs it. */
export function overridePath(unit: string): string {
  return join(FOLDER, `${unit}.d`, FILE_NAME);
}
