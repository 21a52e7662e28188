export { type OpenTransport, openTransport } from "./message-transport.ts";
