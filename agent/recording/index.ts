export { copyForReport } from "./copy-for-report.ts";
export { mapTexts, PublicTexts } from "./public-texts.ts";
export { Recorder } from "./recorder.ts";
export { type RecordingHead, type ReplayResult, replayRecording } from "./replay-recording.ts";
export { hideReply } from "./stand-ins.ts";
