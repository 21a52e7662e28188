export { hideReply } from "./hide-reply.ts";
export { Recorder } from "./recorder.ts";
export { type RecordingHead, type ReplayResult, replayRecording } from "./replay-recording.ts";
