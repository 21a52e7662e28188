export { openEtcdWitness } from "./etcd-witness.ts";
export { openGatewayWitness } from "./gateway-witness.ts";
export { openWitness } from "./open-witness.ts";
