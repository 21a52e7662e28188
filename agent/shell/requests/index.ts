export { type OpenRequests, openAttributeWriter, openRequests } from "./open-requests.ts";
