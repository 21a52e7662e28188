export { decideQuorum, type Quorum } from "./decide-quorum.ts";
