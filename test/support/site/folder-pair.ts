/** A pair with a site, and a folder from which it is deployed. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { type Command, DeployingPair } from "./deploying-pair.ts";
import { type Files, SiteFolder } from "./site-folder.ts";

export class FolderPair {
  readonly pair = new DeployingPair();
  readonly folder = new SiteFolder();

  /** Deploys these files in place. */
  async begin(files: Files): Promise<this> {
    await this.deployByHand(files);
    return this;
  }

  async deployByHand(files: Files): Promise<void> {
    this.pair.put("ip1", files);
    assert.equal((await this.pair.deploy("ip1")).stop, null);
  }

  /** The place in the folder of a file of the site. */
  inFolder(name: string): string {
    return this.folder.at(this.pair.site.at(name));
  }

  /** Writes files of the site into the folder, under their full paths. */
  write(files: Files): void {
    const placed = Object.entries(files).map(([name, text]) => [this.pair.site.at(name), text]);
    this.folder.put(Object.fromEntries(placed));
  }

  deploy(command: Command = {}) {
    return this.pair.deploy("ip1", { from: this.folder.top, prunes: true, ...command });
  }

  async pass(command: Command = {}) {
    const ending = await this.deploy(command);
    assert.equal(ending.stop, null);
    return ending;
  }

  async rollBack(): Promise<void> {
    assert.equal((await this.pair.deploy("ip1", { revision: 0 })).stop, null);
  }

  /** The code and the detail of the stop. */
  async refusal(command: Command = {}): Promise<string> {
    const { stop } = await this.deploy(command);
    return `${stop?.code} ${stop?.detail}`;
  }

  /** What both hosts have at these paths; false: nothing. */
  read(names: readonly string[], look = (path: string) => fs.readFileSync(path, "utf8")) {
    const { pair } = this;
    const [ours, theirs] = (["ip1", "ip2"] as const).map((host) =>
      pair.on(host, () => names.map(pair.site.at).map((one) => fs.existsSync(one) && look(one))),
    );
    assert.deepEqual(ours, theirs);
    return ours;
  }

  modes(...names: string[]) {
    return this.read(names, (path) => (fs.statSync(path).mode & 0o777).toString(8));
  }

  remove(): void {
    this.pair.remove();
    this.folder.remove();
  }
}
