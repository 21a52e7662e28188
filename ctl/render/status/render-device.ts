/** The witness, in the form of `pcs quorum config` and `corosync-qdevice-tool`. */
import type { WitnessConfig, WitnessStatus } from "../../../agent/core/model/index.ts";
import { renderWallTime } from "../wall-time.ts";

/** `lbctl quorum device config`. */
export function renderDeviceConfig(witness: WitnessConfig): string {
  const { model, hosts, caFile, certFile, keyFile, user, passwordFile } = witness;
  const files = { cafile: caFile, certfile: certFile, keyfile: keyFile };
  const all = [
    ...hosts.map((host) => ["host", host]),
    ...Object.entries({ ...files, user, passwordfile: passwordFile }),
  ];
  return [
    "Device:",
    `  Model: ${model}`,
    ...all.flatMap(([name, value]) => (value === null ? [] : [`    ${name}: ${value}`])),
  ].join("\n");
}

/** The rights that the witness can grant a node, in words. */
const RIGHTS: Readonly<Record<string, string>> = {
  none: "holds nothing",
  lease: "keeps its resources under a lease",
  sole: "has won, and runs on without the witness",
  "": "unknown",
};

/** A gateway keeps no records, and so grants no rights. */
function renderRights({ ownRight, peerRight }: WitnessStatus): readonly string[] {
  return [
    `This node:        ${RIGHTS[ownRight] ?? ownRight}`,
    `Other node:       ${RIGHTS[peerRight] ?? peerRight}`,
  ];
}

/** `lbctl quorum device status`: whether the witness answers, and the resulting times. */
export function renderDevice(device: WitnessStatus): string {
  const { model, hosts, state, problem, answeredAtWallMs, holdMs } = device;
  const states = {
    answers: "Connected",
    silent: `Disconnected: ${problem}`,
    unknown: "Connecting",
  };
  const answeredAt = answeredAtWallMs === 0 ? "never" : renderWallTime(answeredAtWallMs);
  return [
    "Quorum device information",
    "-------------------------",
    `Model:            ${model}`,
    ...hosts.map((host) => `Host:             ${host}`),
    `State:            ${states[state]}`,
    `Last answer:      ${answeredAt}`,
    ...(model === "gateway" ? [] : renderRights(device)),
    `Lease:            ${device.leaseMs} ms, of which a node uses ${holdMs} ms`,
    `Worst takeover:   ${device.takeoverMaxMs} ms after a node was last heard`,
    `Two owners:       ${
      model === "gateway"
        ? "until a cut heals, if both hosts reach the gateway and not each other"
        : `0 ms (up to ${holdMs} ms after a paused host that is cut off resumes)`
    }`,
  ].join("\n");
}
