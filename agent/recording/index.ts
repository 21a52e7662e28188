export { hideReply } from "./hide-reply.ts";
export { Recorder } from "./recorder.ts";
export {
  type Difference,
  type RecordingHead,
  type ReplayResult,
  replayRecording,
} from "./replay-recording.ts";
