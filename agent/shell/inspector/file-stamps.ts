import { stat } from "node:fs/promises";

/** Detects changes of files, without ever waiting for a disk. */
export class FileStamps {
  #last = "";
  #isLooking = false;

  /**
   * A stamp that changes soon after one of the files or the list does. Each call starts a check,
   * and returns the result of the previous one.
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
