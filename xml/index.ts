/** Reads XML into elements. Knows nothing of CIBs or of resource agents (docs/decisions/0008). */
export { DEPTH_MAX, readXml } from "./read-xml.ts";
export { attributeOf, childOf, childrenOf, type XmlElement } from "./xml-element.ts";
