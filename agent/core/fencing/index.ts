export {
  beginFencing,
  cancelFencing,
  confirmFencing,
  EARLY_LEVEL_MS,
  type FenceDevice,
  type Fencing,
  type FencingFacts,
  type FencingLevel,
  type FencingStep,
  fencingDeadline,
  mergeRecords,
  NO_FENCING,
  noteFenceEnd,
  stepFencing,
} from "./fencing-steps.ts";
export { coversEveryLoss, listDevices, listLevels } from "./list-devices.ts";
export { mayFence } from "./may-fence.ts";
