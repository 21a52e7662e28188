// Entry of a worker process of a batch: see batch.ts.

import { serveAsWorker } from "./batch.ts";

// That of Node.js 20 is ten times slower than this loop, and took a fifth of a run.
Object.defineProperty(Array.prototype, "flatMap", {
  value(this: readonly unknown[], map: (item: unknown, at: number, all: unknown) => unknown) {
    const all: unknown[] = [];
    for (let at = 0; at < this.length; at++) {
      const mapped = map(this[at], at, this);
      if (!Array.isArray(mapped)) all.push(mapped);
      else for (const each of mapped) all.push(each);
    }
    return all;
  },
});

serveAsWorker(process);
