export { ClientCounter } from "./client-counter.ts";
export { parseFinished } from "./client-records.ts";
export { countConnections, parseCounts, parseKernelCounts } from "./kernel-counts.ts";
export { BackendSample, probePage, readDefaultRoute } from "./send-probes.ts";
export { RunningProbes, type ServiceProbePorts } from "./service-probes.ts";
export { ShutOutClients } from "./shut-out-clients.ts";
