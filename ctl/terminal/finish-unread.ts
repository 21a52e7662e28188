/** Commands that come to an end, in a pipe whose reader has gone. */

/**
 * Lets this process continue after its output has lost its reader: `lbctl cib import FILE | head`
 * prints most of its lines before it changes anything. Ends it where output is lost otherwise. Lost
 * lines of the standard error stop nothing, and leave the exit code as it is.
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
