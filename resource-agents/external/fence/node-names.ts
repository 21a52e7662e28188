/** The nodes as a fence device knows them, by its parameters. */

type Parameters = Readonly<Record<string, string>>;

/** Entries such as `ip1:4;ip2:5`, as `pcmk_host_map` and `pcmk_delay_base` have them. */
export function readNodeMap(text: string): ReadonlyMap<string, string> {
  const entries = text.split(/[;\s]+/).flatMap((entry) => {
    const [name = "", ...value] = entry.split(/[:=]/);
    const joined = value.join(":");
    return name === "" || joined === "" ? [] : [[name.toLowerCase(), joined] as const];
  });
  return new Map(entries);
}

export function nameOnDevice(parameters: Parameters, node: string): string {
  return readNodeMap(parameters["pcmk_host_map"] ?? "").get(node.toLowerCase()) ?? node;
}

/** The way to find out whether a device can fence a node. */
export type HostCheck = "static-list" | "dynamic-list" | "status" | "none";

/** The configured host check, or the default for an agent with the actions in `able`. */
export function hostCheckOf(parameters: Parameters, able: ReadonlySet<string>): HostCheck {
  const given = parameters["pcmk_host_check"] ?? "";
  if (given === "static-list" || given === "dynamic-list") return given;
  if (given === "status" || given === "none") return given;
  const hasList = [parameters["pcmk_host_list"], parameters["pcmk_host_map"]].some(
    (text) => text !== undefined && text !== "",
  );
  if (hasList) return "static-list";
  if (able.has("list")) return "dynamic-list";
  return able.has("status") ? "status" : "none";
}

/**
 * The outlet or machine to switch for a node. A configured `plug` or `port` is the outlet of one
 * node, so it does not count for a device that is used for several.
 */
export function plugOf(parameters: Parameters, node: string, able: ReadonlySet<string>): string {
  const { size } = listedNodes(parameters);
  const isForSeveral = size > 1 || (size === 0 && hostCheckOf(parameters, able) === "dynamic-list");
  const fixed = (name: string): string | undefined => {
    const value = parameters[name] ?? "";
    return isForSeveral || value === "" || value === "dynamic" ? undefined : value;
  };
  const mapped = readNodeMap(parameters["pcmk_host_map"] ?? "").get(node.toLowerCase());
  // Stored devices may have a `plug` of no meaning beside their map, and rely on this order.
  return fixed("port") ?? mapped ?? fixed("plug") ?? node;
}

/**
 * True where the configuration does not say which node the device is for, and it has no list. The
 * device of a single host answers whichever node it is asked for, and then switches off its own.
 */
export function isForAnyNode(parameters: Parameters, able: ReadonlySet<string>): boolean {
  const isChosen = (parameters["pcmk_host_check"] ?? "") !== "";
  return !isChosen && hostCheckOf(parameters, able) === "status";
}

/** The nodes that the two lists of the configuration name, in lower case. */
export function listedNodes(parameters: Parameters): ReadonlySet<string> {
  const listed = (parameters["pcmk_host_list"] ?? "").toLowerCase().split(/[\s,;]+/);
  const mapped = readNodeMap(parameters["pcmk_host_map"] ?? "").keys();
  return new Set([...mapped, ...listed.filter((name) => name !== "")]);
}
