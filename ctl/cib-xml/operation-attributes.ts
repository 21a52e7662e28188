/** Operation options that a CIB file writes as XML attributes; the rest are meta attributes. */
export const OPERATION_ATTRIBUTES: readonly string[] = [
  "on-fail",
  "role",
  "enabled",
  "record-pending",
  "start-delay",
  "interval-origin",
  "description",
];

/** An operation option in the model, although resource agents get it as a parameter. */
export const CHECK_LEVEL = "OCF_CHECK_LEVEL";
