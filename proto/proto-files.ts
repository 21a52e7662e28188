// Where the .proto files are, and how they are loaded.

/** The file that holds the service, below a `proto` folder. */
export const PROTO_FILE = "lbcluster/v1/agent.proto";

/** Full names of the service, and of the message that carries problems. */
export const API_NAMES = {
  service: "lbcluster.v1.AgentService",
  problemList: "lbcluster.v1.ProblemList",
} as const;

/**
 * Options for loading .proto files, so that messages look like the model: camelCase, plain numbers.
 */
export const LOADER_OPTIONS = {
  keepCase: false,
  longs: Number,
  enums: String,
  defaults: true,
  oneofs: true,
} as const;

/**
 * Folders to search for the .proto files of the program in this folder, best first: beside the
 * program (an installed or built one), then in each folder above (a checkout). `folder` is
 * absolute.
 */
export function protoFolders(folder: string): readonly string[] {
  const parts = folder.split("/").filter((part) => part !== "");
  return [...parts.keys(), parts.length]
    .toReversed()
    .map((count) => `/${[...parts.slice(0, count), "proto"].join("/")}`);
}
