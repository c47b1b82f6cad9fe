import { connect, createServer } from "node:http2";
import { Duplex, type Readable } from "node:stream";
import { backgroundTimers } from "@stratalog/base";

/** Several of HTTP/2's default windows, so that the trial depends on their being reopened. */
const BODY_WORDS = 50_001;
const CHUNKS_PER_PAUSE = 4;

/**
 * Whether an HTTP/2 stream still delivers the right bytes after `change`, also across pauses. The
 * connection exists only in memory. If the stream stalls, the promise stays pending, which does not
 * keep the process alive.
 */
export function deliversAfter(change: (stream: Readable) => void): Promise<boolean> {
  const [near, far] = connectedPair();
  return new Promise<boolean>((resolve, reject) => {
    const body = Buffer.from(Uint32Array.from({ length: BODY_WORDS }, (_, at) => at).buffer);
    createServer((_request, response) => response.end(body)).emit("connection", far);
    const session = connect("http://localhost", { createConnection: () => near });
    const stream = session.on("error", reject).request().on("error", reject);
    const copies: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => {
      try {
        if (copies.push(Buffer.from(chunk)) === 1) change(stream);
      } catch {
        resolve(false);
      }
      if (copies.length % CHUNKS_PER_PAUSE !== 0) return;
      stream.pause();
      backgroundTimers.endOfTurn(() => stream.resume());
    });
    stream.on("close", () => resolve(Buffer.concat(copies).equals(body)));
  })
    .catch(() => false)
    .finally(() => {
      near.destroy();
      far.destroy();
    });
}

/** Node has `duplexPair` too, but other runtimes may lack it. */
function connectedPair(): readonly [Duplex, Duplex] {
  const endTowards = (other: () => Duplex): Duplex =>
    new Duplex({
      read: () => {},
      write: (chunk: Buffer, _encoding, done) => {
        backgroundTimers.endOfTurn(() => {
          other().push(Buffer.from(chunk));
          done();
        });
      },
    });
  const pair: readonly [Duplex, Duplex] = [endTowards(() => pair[1]), endTowards(() => pair[0])];
  return pair;
}
