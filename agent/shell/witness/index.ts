export { openWitness } from "./open-witness.ts";
