/** Shows the files and bytes that travel between the hosts while a command waits for them. */
import { readTransfer, type Transfer } from "../../proto/transfer-file.ts";
import { showProgress } from "../terminal/progress.ts";

const LOOK_EVERY_MS = 500;

/** Shows `step`, with the figures from now on, until the returned function is called. */
export function followTransfer(runFolder: string, step: string): () => void {
  const before = readTransfer(runFolder);
  showProgress(step);
  const timer = setInterval(() => {
    const now = readTransfer(runFolder);
    if (now !== null) showProgress(step, renderTransfer(before, now));
  }, LOOK_EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** The difference between two counts; "": there is none. */
export function renderTransfer(before: Transfer | null, now: Transfer): string {
  const start = before?.pid === now.pid ? before : { files: 0, bytes: 0 };
  const [files, bytes] = [now.files - start.files, now.bytes - start.bytes];
  if (bytes === 0) return "";
  return `${files} ${files === 1 ? "file" : "files"}, ${(bytes / 1e6).toFixed(1)} MB`;
}
