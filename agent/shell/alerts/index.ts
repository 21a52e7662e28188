export { type AlertPorts, runAlert } from "./run-alert.ts";
