import { constants, openSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import { isError, machineTimers, type Timer, type Timers } from "@stratalog/base";

const STANDARD_OUTPUT = 1;
/**
 * Limit of the lines that wait while the output accepts none, as on a full disk. Further lines are
 * dropped.
 */
const WAITING_BYTES_MAX = 1024 * 1024;
const RETRY_MS = 100;
/** An exiting process waits this long for a slow reader, up to `EXIT_WAITS_MAX` times. */
const EXIT_WAIT_MS = 10;
const EXIT_WAITS_MAX = 20;

/**
 * Writes at least one byte synchronously and returns the number written. Throws the system's error.
 */
export type WriteSome = (bytes: Uint8Array) => number;

/**
 * Writes the broker's log lines. Normally a line is written before `write` returns, so that a crash
 * loses none. Logging must neither end nor block the broker, so while the output fails or its
 * reader is slow, lines wait in memory. Beyond a limit they are dropped, which leaves a "gap".
 *
 * Invariant: the output has whole lines in their order.
 */
export class LogOutput {
  /** Called with the number of dropped lines once the output accepts lines again. */
  onGap: (lineCount: number) => void = () => {};
  readonly #writeSome: WriteSome;
  readonly #timers: Timers;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #gapLineCount = 0;
  #droppedLineCount = 0;
  #retryTimer: Timer | undefined;
  #isWaitingForExit = false;

  /** Without arguments: standard output. */
  constructor(writeSome: WriteSome = standardOutput(), timers: Timers = machineTimers) {
    this.#writeSome = writeSome;
    this.#timers = timers;
  }

  /** Dropped lines since the start. */
  get droppedLineCount(): number {
    return this.#droppedLineCount;
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    const isFull = this.#waitingBytes > 0 && this.#waitingBytes + bytes.length > WAITING_BYTES_MAX;
    // After a gap new lines are dropped until all waiting ones are written; otherwise a later line
    // would precede the one that reports the gap.
    if (isFull || this.#gapLineCount > 0) {
      this.#gapLineCount++;
      this.#droppedLineCount++;
    } else {
      this.#waiting.push(bytes);
      this.#waitingBytes += bytes.length;
    }
    if (this.#retryTimer === undefined) this.#flush();
  }

  /** Writes the waiting lines, and tries again later when that fails. */
  #flush(): void {
    this.#retryTimer = undefined;
    const failure = this.#writeWaiting();
    if (failure === undefined) {
      const lineCount = this.#gapLineCount;
      this.#gapLineCount = 0;
      if (lineCount > 0) this.onGap(lineCount);
      return;
    }
    if (!this.#isWaitingForExit) {
      this.#isWaitingForExit = true;
      process.once("exit", () => this.#writeLastLines());
    }
    // A closed pipe rarely gets another reader, so only the next line tries again.
    if (failure === "EPIPE") return;
    this.#retryTimer = this.#timers.after(RETRY_MS, () => this.#flush());
  }

  /** Returns the error code that stopped it; undefined when all lines are written. */
  #writeWaiting(): string | undefined {
    try {
      for (let [line] = this.#waiting; line !== undefined; [line] = this.#waiting) {
        const count = this.#writeSome(line);
        this.#waitingBytes -= count;
        if (count === line.length) this.#waiting.shift();
        else this.#waiting[0] = line.subarray(count);
      }
      return undefined;
    } catch (error) {
      return isError(error) && "code" in error ? String(error.code) : "";
    }
  }

  /** The last line has the reason why the process ends, so a slow reader gets some time. */
  #writeLastLines(): void {
    const nothing = new Int32Array(new SharedArrayBuffer(4));
    for (let waits = 0; this.#writeWaiting() === "EAGAIN" && waits < EXIT_WAITS_MAX; waits++) {
      // A synchronous sleep: timers no longer run during "exit".
      Atomics.wait(nothing, 0, 0, EXIT_WAIT_MS);
    }
  }
}

/** A writer for standard output. With a slow reader it fails with EAGAIN instead of blocking. */
function standardOutput(): WriteSome {
  const descriptor = reopenTerminal() ?? STANDARD_OUTPUT;
  // The first access to `process.stdout` makes the descriptor of a pipe or socket non-blocking.
  // oxlint-disable-next-line typescript/no-meaningless-void-operator -- The getter has that effect.
  void process.stdout;
  return (bytes) => writeSync(descriptor, bytes);
}

/**
 * Opens a second, non-blocking descriptor for the terminal, which stops reading at Ctrl-S or when
 * its connection fails. The original descriptor is shared with the shell, so its mode must stay.
 */
function reopenTerminal(): number | undefined {
  if (process.platform !== "linux" || !isatty(STANDARD_OUTPUT)) return undefined;
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
  try {
    return openSync(`/proc/self/fd/${STANDARD_OUTPUT}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    // The terminal belongs to another user, as after `su`: it is used as it is.
    return undefined;
  }
}
