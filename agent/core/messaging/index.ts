export { type Channel, type ChannelEffect, TEXT_BYTES_MAX, WINDOW_PACKETS } from "./channel.ts";
export {
  findTrouble,
  isQuiet,
  isUnheard,
  nextDeadline,
  openChannel,
  receivePacket,
  sendText,
  stepTime,
} from "./step-channel.ts";
