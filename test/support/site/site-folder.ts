/** A site in a temporary folder, for tests of the inventory. */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { PathRole } from "../../../resource-agents/server-process/site-path.ts";
import type { SiteSource } from "../../../site/inventory/index.ts";

/** By relative path: a file's text, `-> TARGET` for a link, a folder's mode, or null to remove. */
export type Files = Readonly<Record<string, string | number | null>>;

export class SiteFolder {
  readonly top: string;

  constructor(parent = tmpdir()) {
    this.top = fs.realpathSync(fs.mkdtempSync(join(parent, "site-")));
  }

  readonly at = (name: string): string => join(this.top, name);

  readonly short = (text: string): string => text.replaceAll(`${this.top}/`, "");

  put(files: Files): void {
    for (const [name, value] of Object.entries(files)) {
      const path = this.at(name);
      fs.mkdirSync(typeof value === "number" ? path : dirname(path), {
        recursive: true,
        mode: 0o755,
      });
      if (typeof value === "number") fs.chmodSync(path, value);
      else fs.rmSync(path, { recursive: true, force: true });
      if (typeof value !== "string") continue;
      if (value.startsWith("-> ")) fs.symlinkSync(value.slice("-> ".length), path);
      else fs.writeFileSync(path, value, { mode: 0o644 });
    }
  }

  /** A server whose main file is conf/main.conf, and names these paths. */
  source(roles: Readonly<Record<string, PathRole>>, more: Partial<SiteSource> = {}): SiteSource {
    const main = this.at("conf/main.conf");
    const paths = Object.entries(roles).map(([name, role]) => ({ path: this.at(name), role }));
    return {
      configs: [main],
      paths: [{ path: main, role: "config" }, ...paths],
      ...{ included: [], excluded: [], ignored: [] },
      ...more,
    };
  }

  remove(): void {
    fs.rmSync(this.top, { recursive: true, force: true });
  }
}
