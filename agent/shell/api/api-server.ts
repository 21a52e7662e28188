/**
 * The gRPC servers on the agent's two unix sockets: one for full access, one for readers. File
 * permissions decide who may connect, because Node.js cannot tell who has connected. States:
 * listening, closed; see `openApiServer`.
 */
import { once } from "node:events";
import { chmodSync, chownSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server as Listener, type Socket } from "node:net";
import { dirname } from "node:path";
import { Server, ServerCredentials, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { messageOf } from "../../../base/index.ts";
import { type ApiDefinition, loadApiDefinition } from "../../../proto/api-definition.ts";
import {
  CHANGING_GROUP,
  probeSocket,
  READING_GROUP,
  readingSocket,
} from "../../../proto/sockets.ts";
import { apiHandlers } from "./api-handlers.ts";
import { type ApiServerParts, CallTally, Refusals, StatusWatch } from "./api-parts.ts";

const SOCKET_MODE = 0o660;
/**
 * A watching client keeps its call open: it is cut after this many milliseconds of shutting down.
 */
const CLOSE_WAIT_MS = 300;
/** Each connection of HTTP/2, and so of gRPC, begins with these bytes (RFC 9113, section 3.4). */
const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

/** A listening server. */
export interface ApiServer {
  /** Finishes the open calls, then stops and removes the socket files. */
  close(): Promise<void>;
}

/**
 * Listens on both sockets, each of mode 0660 and of its group where that exists. The socket file
 * of an agent that is gone is replaced. Returns one clear line when another agent answers there
 * already, or when a socket cannot be made.
 */
export async function openApiServer(parts: ApiServerParts): Promise<ApiServer | string> {
  const { socketPath, readers } = parts;
  const found = await probeSocket(socketPath);
  if (found === "answers") return `${socketPath}: another lb-agent is running`;
  const definition = loadApiDefinition();
  const refused = new CallTally(socketPath);
  const served = { watch: new StatusWatch(), ...parts, refused };
  const handlersOf = (how: Parameters<typeof apiHandlers>[0]) =>
    apiHandlers(how, definition.problemList);
  const endpoints = [{ path: socketPath, group: CHANGING_GROUP, handlers: handlersOf(served) }];
  if (readers !== undefined) {
    const refusals = new Refusals(readers.log, () => performance.now());
    const handlers = handlersOf({ ...served, handle: readers.handle, refusals });
    endpoints.push({ path: readingSocket(socketPath), group: READING_GROUP, handlers });
  }
  const open: ApiServer[] = [];
  const closeAll = async (): Promise<void> => {
    await Promise.all(open.map((each) => each.close()));
  };
  for (const endpoint of endpoints) {
    const opened = await openEndpoint(endpoint, definition, refused);
    if (typeof opened === "string") {
      await closeAll();
      return opened;
    }
    open.push(opened);
  }
  return { close: closeAll };
}

interface Endpoint {
  readonly path: string;
  readonly group: string;
  readonly handlers: UntypedServiceImplementation;
}

async function openEndpoint(
  { path, group, handlers }: Endpoint,
  { service }: ApiDefinition,
  refused: CallTally,
): Promise<ApiServer | string> {
  const server = new Server();
  server.addService(service, handlers);
  const calls = server.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createServer((socket) => {
    const accept = () => calls.injectConnection(socket);
    receive(socket, accept, () => refused.noteRefused("notGrpc"));
  });
  // No other user may connect between listening and chmod.
  const umask = process.umask(0o077);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    rmSync(path, { force: true });
    await once(listener.listen(path), "listening");
    setGroup(path, group);
    chmodSync(path, SOCKET_MODE);
  } catch (error) {
    server.forceShutdown();
    return `${path}: ${messageOf(error)}`;
  } finally {
    process.umask(umask);
  }
  return { close: () => close(server, listener) };
}

/** The library silently ends a connection that is not gRPC: its first bytes reveal it. */
function receive(socket: Socket, accept: () => void, refuse: () => void): void {
  // A client that leaves before the answer is not an error of this agent.
  socket.on("error", () => {});
  socket.once("readable", () => {
    const bytes: unknown = socket.read();
    // A starting agent sends nothing: it only checks whether another one answers.
    if (!Buffer.isBuffer(bytes)) return;
    const length = Math.min(bytes.length, PREFACE.length);
    if (bytes.subarray(0, length).equals(PREFACE.subarray(0, length))) {
      socket.unshift(bytes);
      accept();
    } else {
      refuse();
      socket.destroy();
    }
  });
}

/** Without the group, only root may connect. */
function setGroup(socketPath: string, group: string): void {
  const line = readFileSync("/etc/group", "utf8")
    .split("\n")
    .find((each) => each.startsWith(`${group}:`));
  const id = Number(line?.split(":")[2]);
  if (!Number.isInteger(id) || process.getuid?.() !== 0) return;
  chownSync(socketPath, 0, id);
}

function close(server: Server, listener: Listener): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      resolve();
    };
    // A client that does not read keeps its call open whatever the server does: it is left behind.
    const timer = setTimeout(() => {
      server.forceShutdown();
      end();
    }, CLOSE_WAIT_MS);
    listener.close(); // Removes the socket file.
    server.tryShutdown(end);
  });
}
