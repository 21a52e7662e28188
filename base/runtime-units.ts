/** The files of systemd's units that last until the next boot. */

/** Units and drop-ins that are gone after a boot. */
export const RUNTIME_UNITS = "/run/systemd/system";

/** The path of the drop-in that a unit has while the cluster runs it. */
export function overridePath(unit: string): string {
  return `${RUNTIME_UNITS}/${unit}.d/50-lb-cluster.conf`;
}
