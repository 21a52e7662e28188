export { Recorder } from "./recorder.ts";
export { type RecordingHead, type ReplayResult, replayRecording } from "./replay-recording.ts";
export { hideReply } from "./stand-ins.ts";
