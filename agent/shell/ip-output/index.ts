export { BatchOutput, type BatchOutputLine } from "./batch-output.ts";
export { LINES_OF_CHILD_MAX } from "./lines-of-child.ts";
