// For tests that need `lbctl` as a process. A start from its sources takes seconds each time.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";

const ROOT = join(import.meta.dirname, "../../..");
/** Inside of the checkout, where it finds the libraries and the .proto files. */
const BUNDLE = join(ROOT, `node_modules/.cache/lbctl-${process.pid}.mjs`);
let isBuilt = false;

/** The path of today's sources of `lbctl` as one file for Node.js; it is made at the first call. */
export function bundleLbctl(): string {
  if (isBuilt) return BUNDLE;
  const options = { bundle: true, platform: "node", format: "esm", packages: "external" } as const;
  buildSync({ ...options, entryPoints: [join(ROOT, "ctl/main.ts")], outfile: BUNDLE });
  process.once("exit", () => rmSync(BUNDLE, { force: true }));
  isBuilt = true;
  return BUNDLE;
}
