/** Reads XML into elements. Knows nothing of CIBs or of resource agents (docs/decisions/0008). */
export {
  attributeOf,
  childOf,
  childrenOf,
  DEPTH_MAX,
  readXml,
  type XmlElement,
} from "./read-xml.ts";
