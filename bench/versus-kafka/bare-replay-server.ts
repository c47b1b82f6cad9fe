// Answers each HTTP/2 request with the blocks of one file: the program of bare-replay.ts.
import { createServer } from "node:http2";
import process from "node:process";
import { blockFile } from "../kafka/bare-replay.ts";

const file = await blockFile();
const server = createServer().on("stream", (stream) => {
  stream.respond();
  void file.sendTo(stream).then(() => stream.end());
});
server.listen(0, "127.0.0.1", () => process.send?.(server.address()));
process.once("disconnect", () => process.exit());
