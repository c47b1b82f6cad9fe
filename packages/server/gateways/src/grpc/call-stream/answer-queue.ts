import type { CallAnswer, CallsResponse, Input } from "@stratalog/protocol";
import type { OpenStream } from "../methods/method.ts";

/** Answers share a message up to this size; a larger one travels alone. */
const SHARED_BYTES_MAX = 256 * 1024;

/**
 * Writes the answers of a call stream, one message at a time. The answers that arise meanwhile
 * share the next message, and count towards the connection's memory until then.
 */
export class AnswerQueue {
  readonly #open: OpenStream<CallsResponse>;
  readonly #waiting: Input<CallAnswer>[] = [];
  #waitingBytes = 0;
  #isWriting = false;

  constructor(open: OpenStream<CallsResponse>) {
    this.#open = open;
  }

  get count(): number {
    return this.#waiting.length;
  }

  add(answer: Input<CallAnswer>): void {
    this.#waiting.push(answer);
    this.#waitingBytes += sizeOf(answer);
    this.#flush();
  }

  /** Drops the waiting response of a cancelled call, which would delay the calls behind it. */
  cancel(id: number): void {
    const at = this.#waiting.findIndex((answer) => answer.id === id);
    const dropped = this.#waiting[at];
    if (dropped === undefined) return;
    this.#waiting.splice(at, 1);
    this.#waitingBytes -= sizeOf(dropped);
    this.add({ id, error: { code: "ABORTED", message: "the call was cancelled after it ran" } });
  }

  /** Ignores `isWritable`, which is false at the memory limit: only writing frees this memory. */
  #flush(): void {
    if (!this.#isWriting && this.count > 0) {
      this.#isWriting = true;
      this.#open.write({ answers: this.#take() }, () => {
        this.#isWriting = false;
        this.#flush();
      });
    }
    this.#open.setHeldBytes(this.#waitingBytes);
  }

  #take(): readonly Input<CallAnswer>[] {
    let count = 0;
    let bytes = 0;
    for (const answer of this.#waiting) {
      if (count > 0 && bytes + sizeOf(answer) > SHARED_BYTES_MAX) break;
      count++;
      bytes += sizeOf(answer);
    }
    this.#waitingBytes -= bytes;
    return this.#waiting.splice(0, count);
  }
}

function sizeOf({ response, error }: Input<CallAnswer>): number {
  return response?.length ?? error?.message?.length ?? 0;
}
