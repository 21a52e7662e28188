export { type MessageTransport, openTransport } from "./message-transport.ts";
