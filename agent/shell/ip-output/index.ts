export { BatchOutput, type BatchOutputLine, LINES_OF_CHILD_MAX } from "./batch-output.ts";
