export type { EventPage, EventQuery } from "./event-files.ts";
export { Journal } from "./journal.ts";
export { openEventTeller, openPeerEvents, type PeerEvents } from "./peer-events.ts";
