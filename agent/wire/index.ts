export {
  decodeAsideOrder,
  decodeAsideProgress,
  decodeChange,
  decodeCib,
  decodeCommand,
  decodeDecision,
  decodeProblems,
  decodeStatus,
  encodeChange,
  encodeCib,
  encodeCommand,
  encodeDecision,
  encodeForecast,
  encodeStatus,
} from "./api-messages.ts";
export {
  API_PROTOCOL,
  checkProtocol,
  PROBLEMS_MAX,
  PROBLEMS_METADATA,
  PROTOCOL_METADATA,
  spokenProtocols,
} from "./api-service.ts";
export {
  encodeEtcdQuestion,
  encodeEtcdTrialWrite,
  parseEtcdAnswer,
  readEtcdRefusal,
  readEtcdSpace,
  readEtcdToken,
  type WitnessKeys,
  witnessKeys,
} from "./etcd-messages.ts";
export {
  AUTHKEY_BYTES,
  type Authkeys,
  encodeAuthkeys,
  parseAuthkeys,
} from "./files/authkey-file.ts";
export {
  CIB_FILE,
  GENERATIONS_MAX,
  generationName,
  openCib,
  readCibNotes,
  sealCib,
} from "./files/cib-record.ts";
export {
  CLUSTER_FILE_FIELDS,
  CLUSTER_FILE_NAMES,
  CLUSTER_LIMITS,
  type ClusterFile,
  encodeClusterFile,
  isClusterName,
  multicastGroupOf,
  parseClusterFile,
  quorumTimeoutDefaultMs,
  readYaml,
} from "./files/cluster-file.ts";
export { decodeEvent, encodeEvent } from "./files/event-line.ts";
export { type ClusterTexts, encodeJoinToken, parseJoinToken } from "./files/join-token.ts";
export { findLocalNode, type HostIdentity } from "./files/local-node.ts";
export { checkDevice, DEVICE_FIELDS, renderDevice, witnessPair } from "./files/quorum-device.ts";
export { openRecord, sealRecord } from "./files/sealed-record.ts";
export {
  decodeUnshared,
  readCopiedCib,
  readLost,
  SET_ASIDE_NAME,
  sealCopy,
  UNSHARED_KIND,
} from "./files/set-aside-copy.ts";
export { checkWatchdog } from "./files/watchdog-section.ts";
export type { ApiMessage } from "./message-codec.ts";
export {
  encodeHeartbeatLine,
  HEARTBEAT_LINE_MAX,
  parseHeartbeatCommand,
  parseHeartbeatReport,
} from "./packets/heartbeat-line.ts";
export { createMessageCodec, encodeMessage, type MessageCodec } from "./packets/message-packet.ts";
export {
  AUTHKEY_BYTES_MIN,
  BODY_BYTES_MAX,
  createOpener,
  createSealer,
  isMessagePacket,
  type Opener,
  PACKET_BYTES_MAX,
  PACKET_SENT_BYTES_MAX,
  type PacketKind,
  PROTOCOL_VERSIONS,
  type RefusalCause,
} from "./packets/seal.ts";
export { createTokenCodec, encodeToken, type TokenCodec } from "./packets/token-packet.ts";
export { decodeSchedulerInput, encodeSchedulerInput } from "./scheduler-input.ts";
export { GraphReader, GraphWriter } from "./value-graph.ts";
