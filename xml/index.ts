/**
 * Reads XML into elements. Knows nothing of CIBs or of resource agents
 * (docs/develop/scheduler.md#cib-files-of-pacemaker).
 */
export {
  attributeOf,
  childOf,
  childrenOf,
  DEPTH_MAX,
  readXml,
  type XmlElement,
} from "./read-xml.ts";
