import { stat } from "node:fs/promises";

/** Tells whether files were changed, without ever waiting for a disk. */
export class FileStamps {
  #last = "";
  #isLooking = false;

  /**
   * Changes soon after one of these files has, or after the list has: each call begins a look, and
   * returns what the last one found.
   */
  of(paths: readonly string[]): string {
    if (!this.#isLooking) {
      this.#isLooking = true;
      void this.#look(paths).finally(() => {
        this.#isLooking = false;
      });
    }
    return this.#last;
  }

  async #look(paths: readonly string[]): Promise<void> {
    const stamps: string[] = [];
    for (const path of paths) {
      const found = await stat(path).catch(() => null); // A missing file may come back.
      stamps.push(found === null ? "none" : `${found.ctimeMs} ${found.ino}`);
    }
    this.#last = stamps.join();
  }
}
