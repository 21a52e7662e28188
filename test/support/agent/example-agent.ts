import type { ResourceAgentMetadata } from "../../../resource-agents/contract.ts";

/** Of an agent that is in no catalogue: the test has its actions. */
export const EXAMPLE_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "test",
  type: "Web",
  version: "1",
  shortDescription: "",
  longDescription: "",
  parameters: [],
  actions: [],
};

const nobody = () => Promise.reject(new Error("not asked for"));

/** What a host gives to an agent, for agents that must use none of it. */
export const UNUSED_HOST = {
  addresses: {
    list: nobody,
    nics: nobody,
    hold: nobody,
    release: nobody,
    whoHas: nobody,
    announce: (): never => {
      throw new Error("not asked for");
    },
  },
  runCommand: nobody,
  log: () => {},
  runFolder: "/nowhere",
};
