/** How a test's own client program tells the judge of the rating what it got. */
import type { Interface } from "node:readline";
import type { Request } from "../../support/rating/judge-rating.ts";

/** Source for such a program. Call `noteRequest()` to send one, and its result with the outcome. */
export const NOTE_REQUEST = `const noteRequest = (at = process.hrtime.bigint() / 1000000n) =>
  (ok) => console.log("request " + at + " " + Number(ok));`;

/** Collects the requests in that program's output, in the order in which they end. */
export function collectRequests(lines: Interface): readonly Request[] {
  const requests: Request[] = [];
  lines.on("line", (line) => {
    const [word, at, ok] = line.split(" ");
    if (word === "request") requests.push({ at: Number(at), ok: ok === "1" });
  });
  return requests;
}
