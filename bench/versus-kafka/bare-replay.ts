import { fork } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { crc32c } from "@stratalog/record-batch";
import { median } from "../report/figure.ts";

const PASS_COUNT = 5;
const WINDOW_BYTES = 8 * 1024 * 1024;

/**
 * Bytes per second of the least that a replay over gRPC needs: one process reads blocks from the
 * page cache and checksums them, HTTP/2 carries them, and this process checksums them.
 */
export async function bareReplayRate(): Promise<number> {
  const program = join(import.meta.dirname, "bare-replay-server.ts");
  const server = fork(program, { execArgv: ["--import", "tsx"] });
  const [{ port }] = (await once(server, "message")) as [{ readonly port: number }];
  const settings = { initialWindowSize: WINDOW_BYTES };
  const session = connect(`http://127.0.0.1:${port}`, { settings });
  await once(session, "connect");
  session.setLocalWindowSize(WINDOW_BYTES);
  const rates: number[] = [];
  while (rates.length < PASS_COUNT) {
    const startMs = performance.now();
    let bytes = 0;
    const stream = session.request().on("data", (chunk: Buffer) => {
      crc32c(chunk);
      bytes += chunk.length;
    });
    await once(stream, "end");
    rates.push((bytes * 1000) / (performance.now() - startMs));
  }
  session.destroy();
  server.disconnect();
  return median(rates);
}
