/** The conventions of the API that the .proto files do not cover. */

/** Versions of the API's protocol that this release speaks. */
export const API_PROTOCOL = { min: 1, max: 1 } as const;

/**
 * Metadata of each call: the versions of the protocol that the client speaks, one value each, the
 * oldest first.
 */
export const PROTOCOL_METADATA = "lbcluster-protocol";

/** Trailing metadata of INVALID_ARGUMENT: a serialized `ProblemList`. */
export const PROBLEMS_METADATA = "lbcluster-problems-bin";

/** Problems that one answer carries at most: metadata has to stay small. */
export const PROBLEMS_MAX = 30;

/** The values that a client of this release sends in `PROTOCOL_METADATA`. */
export function spokenProtocols(): readonly string[] {
  const { min, max } = API_PROTOCOL;
  return Array.from({ length: max - min + 1 }, (_each, index) => String(min + index));
}

/** Null when the agent speaks one of the client's versions, else one line for people. */
export function checkProtocol(clientVersions: readonly string[], release: string): string | null {
  const { min, max } = API_PROTOCOL;
  const versions = clientVersions.filter((text) => /^[0-9]{1,6}$/.test(text)).map(Number);
  if (versions.some((version) => version >= min && version <= max)) return null;
  const spoken = min === max ? `${min}` : `${min} to ${max}`;
  const found = versions.length === 0 ? "no version" : `version ${versions.join(", ")}`;
  // Clients of every release know this refusal by its first words.
  return (
    `protocol of the client: ${found}, lb-agent ${release} speaks ${spoken}; ` +
    "install the same release of lbctl and lb-agent"
  );
}
