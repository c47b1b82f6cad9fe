import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, mkdir, rm } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { headerOf, MessageReader } from "./framing.ts";

const PROGRAM = join(import.meta.dirname, "node-main.ts");
const NODES = 3;
/** As large as the batches that a producer makes, and as much on its way. */
const MESSAGE_BYTES = 256 * 1024;
const WINDOW_MESSAGES = 96;

/**
 * ring: one file that is overwritten round and round, so nothing is kept. ring and segment: also a
 * growing file, as behind a write-ahead log. kept: large messages go to growing files only, with a
 * checksum, and the copies of other nodes past the page cache.
 */
export type BareStorage = "ring" | "ring and segment" | "kept";

/**
 * Three processes that do nothing but what any replicated log has to do with the same bytes: take
 * them, pass them on to the two others, write them to one file, sync it, and answer once two have
 * done so.
 */
export class BareCluster {
  readonly processes: readonly ChildProcess[];
  readonly #directory: string;
  readonly #sockets: readonly Socket[];
  readonly #waiting = new Map<number, () => void>();
  #nextNumber = 0;

  private constructor(
    directory: string,
    processes: readonly ChildProcess[],
    ports: readonly number[],
  ) {
    this.#directory = directory;
    this.processes = processes;
    this.#sockets = ports.map((port) => connect(port, "127.0.0.1").setNoDelay(true));
    for (const socket of this.#sockets) {
      const reader = new MessageReader(({ number }) => {
        this.#waiting.get(number)?.();
        this.#waiting.delete(number);
      });
      socket.on("data", (chunk: Buffer) => reader.push(chunk));
    }
  }

  /** Starts the processes; each message and each sync takes them `workUs` more than it must. */
  static async start(storage: BareStorage, workUs = 0): Promise<BareCluster> {
    const directory = await mkdtemp(join(tmpdir(), "strata-bare-"));
    const processes: ChildProcess[] = [];
    const ports: number[] = [];
    for (let node = 0; node < NODES; node++) {
      const own = join(directory, String(node));
      await mkdir(own);
      const child = fork(PROGRAM, [own, storage, String(workUs)], { execArgv: [] });
      processes.push(child);
      const [address] = (await once(child, "message")) as [{ readonly port: number }];
      ports.push(address.port);
    }
    for (const [node, child] of processes.entries()) {
      child.send(ports.filter((_, other) => other !== node));
      await once(child, "message");
    }
    return new BareCluster(directory, processes, ports);
  }

  /** Sends to the nodes in turn; resolves once two have synced it. */
  write(payload: Uint8Array): Promise<void> {
    const number = this.#nextNumber++;
    const socket = this.#sockets[number % this.#sockets.length] as Socket;
    socket.cork();
    socket.write(headerOf("write", number, payload.length));
    socket.write(payload);
    socket.uncork();
    return new Promise((resolve) => this.#waiting.set(number, resolve));
  }

  /** Sends large messages as fast as they are synced. */
  async stream(totalBytes: number): Promise<void> {
    let leftCount = Math.ceil(totalBytes / MESSAGE_BYTES);
    const payload = new Uint8Array(MESSAGE_BYTES).fill(7);
    const work = async (): Promise<void> => {
      while (leftCount-- > 0) await this.write(payload);
    };
    await Promise.all(Array.from({ length: WINDOW_MESSAGES }, work));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    for (const child of this.processes) {
      const ended = once(child, "exit");
      child.disconnect();
      await ended;
    }
    await rm(this.#directory, { recursive: true });
  }
}
