import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Paths, readPaths } from "../../../ctl/paths.ts";

const NOWHERE = join(tmpdir(), `lb-no-cluster-${process.pid}`);

/** The folders of a host without a cluster, whatever this machine has. None of them exists. */
export const NO_CLUSTER = {
  LB_CLUSTER_ETC: join(NOWHERE, "etc"),
  LB_CLUSTER_LIB: join(NOWHERE, "lib"),
  LB_CLUSTER_RUN: join(NOWHERE, "run"),
  LB_CLUSTER_LOG: join(NOWHERE, "log"),
} as const;

/** The paths of a test: those that it does not name lead nowhere, not to a real cluster. */
export function ownPaths(environment: NodeJS.ProcessEnv = {}): Paths {
  return readPaths({ ...NO_CLUSTER, ...environment });
}
