// Prints the live heap, in bytes, of the Node.js whose inspector is opening in this network
// namespace. Node.js 20 needs --experimental-websocket for it.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const listTargets = () =>
  fetch("http://127.0.0.1:9229/json").then(
    (answer) => answer.json(),
    () => sleep(100).then(listTargets),
  );
const [{ webSocketDebuggerUrl }] = await listTargets();
const socket = new WebSocket(webSocketDebuggerUrl);
await once(socket, "open");

async function call(method) {
  socket.send(JSON.stringify({ id: 1, method }));
  const [{ data }] = await once(socket, "message");
  return JSON.parse(data).result;
}

await call("HeapProfiler.collectGarbage");
const { usedSize } = await call("Runtime.getHeapUsage");
process.stdout.write(`${usedSize}\n`, () => process.exit());
