/** Lets a command finish its work when the reader of its pipe has gone. */

/**
 * Lets this process continue after its output has lost its reader: `lbctl cib import FILE | head`
 * prints most of its lines before it changes anything. Any other write error ends the process.
 * Errors on standard error are ignored, and leave the exit code as it is.
 */
export function finishWhenUnread(): void {
  process.stdout.on("error", (error: Error) => {
    if (isClosedPipe(error)) return;
    process.stderr.write(`Error: standard output: ${error.message}\n`);
    process.exit(1);
  });
  process.stderr.on("error", () => {});
}

/** True if a write failed because the reader has closed the pipe. */
export function isClosedPipe(error: Error): boolean {
  return "code" in error && error.code === "EPIPE";
}
