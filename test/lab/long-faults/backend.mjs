// The application behind the proxies, and the name server that gives its address for every name.
import { createSocket } from "node:dgram";
import { createServer } from "node:http";

const [address] = process.argv.slice(2);
const TYPE_A = 1;
const HEADER_BYTES = 12;

const names = createSocket("udp4").on("message", (query, from) => {
  const questionEnd = query.indexOf(0, HEADER_BYTES) + 5;
  const count = Number(query.readUInt16BE(questionEnd - 4) === TYPE_A);
  const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, count, 0, 0, 0, 0];
  const record = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 5, 0, 4, ...address.split(".")];
  const question = query.subarray(HEADER_BYTES, questionEnd);
  names.send(
    Buffer.from([...header, ...question, ...(count ? record : [])]),
    from.port,
    from.address,
  );
});

names.bind(53, address, () => {
  createServer((_, response) => {
    response.writeHead(200, { "Content-Length": 4 }).end("app\n");
  }).listen(8080, address, () => console.log("ready"));
});
