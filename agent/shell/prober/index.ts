export { openProber } from "./address-prober.ts";
