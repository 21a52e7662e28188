import { createHash } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { codeOf, messageOf } from "../../../base/index.ts";

const DIGESTED_MAX_BYTES = 8 * 1024 * 1024;
const REMEMBERED_MAX = 5000;
const DIGEST_CHARACTERS = 32;

interface Remembered {
  /** Changes whenever the file does. */
  readonly stamp: string;
  readonly digest: string;
}

/** Digests of files; an unchanged file is not read again. */
export class FileDigests {
  readonly #known = new Map<string, Remembered>();

  /** A digest of the file's content, or the reason why there is none, which is compared as well. */
  async of(path: string): Promise<string> {
    try {
      const { mtimeMs, ctimeMs, size, ino } = await stat(path);
      const stamp = `${mtimeMs} ${ctimeMs} ${size} ${ino}`;
      const known = this.#known.get(path);
      if (known?.stamp === stamp) return known.digest;
      if (size > DIGESTED_MAX_BYTES) return `${size} bytes, too large to be read`;
      const hash = createHash("sha256").update(await readFile(path));
      const digest = `sha256:${hash.digest("hex").slice(0, DIGEST_CHARACTERS)}`;
      if (this.#known.size >= REMEMBERED_MAX) this.#known.clear();
      this.#known.set(path, { stamp, digest });
      return digest;
    } catch (error) {
      this.#known.delete(path);
      const code = codeOf(error);
      return code === "ENOENT" ? "" : `cannot be read: ${code || messageOf(error)}`;
    }
  }
}
