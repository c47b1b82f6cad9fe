import { CodedError } from "@stratalog/base";
import { withEarlierError } from "../core/error-chain.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { StoredIn } from "../produce/core/batch-waiters.ts";
import type { RecordOutputs } from "./output-buffer.ts";
import type { RecordWriter, RunningTransaction } from "./running-transaction.ts";
import type { StateOutput } from "./state-records.ts";

/** Whether the refusal of a record's output goes back to that record, as its handler's failure. */
export type Blame = (entry: RecordOutputs, error: CodedError) => boolean;

/** The records of changed states. */
export interface StateOutputs {
  readonly outputs: readonly StateOutput[];
  /** Why the transaction must not commit a record that was stored there. */
  readonly errorOf: (where: StoredIn) => CodedError | undefined;
}

/**
 * Writes the outputs of a transform in one transaction. An output that is refused for its own
 * fault dooms the transaction, but the others are still written. One transaction thus finds all of
 * its bad outputs; stopping at the first would call the handlers again for each of them.
 */
export class OutputWriter {
  readonly #open: RunningTransaction;
  readonly #blame: Blame;
  /** The written entries that wait to hear of the commit. */
  readonly #listening: RecordOutputs[] = [];
  #refusal: CodedError | undefined;

  constructor(open: RunningTransaction, blame: Blame) {
    this.#open = open;
    this.#blame = blame;
  }

  /** The first refusal that went back to its record. With one, the transaction cannot commit. */
  get refusal(): CodedError | undefined {
    return this.#refusal;
  }

  /** Resolves when the outputs are buffered for sending. */
  write(entries: readonly RecordOutputs[]): Promise<void> {
    return this.#open.write((writer) => this.#enqueue(entries, writer));
  }

  /** Like `write`, for changed states. They stand for many records, so a refusal blames none. */
  writeStates({ outputs, errorOf }: StateOutputs): Promise<void> {
    const onFailed = (error: CodedError | undefined): void => {
      if (error !== undefined) this.#open.fail(error);
    };
    const onStored = (where: StoredIn): void => onFailed(errorOf(where));
    const options = { waiter: { onStored, onFailed } };
    return this.#open.write(async (writer) => {
      for (const output of outputs) {
        const admitted = writer.enqueue(output, options);
        if (admitted !== undefined) await admitted;
      }
    });
  }

  /**
   * Makes the commit wait until all outputs are stored, and fail if one was refused. The caller
   * does not wait, so that the offsets are replicated at the same time as the last outputs.
   */
  finish(): void {
    void this.#open.write(async (writer) => {
      await writer.flush();
      if (this.#refusal !== undefined) throw this.#refusal;
    });
  }

  /** Reports that the outputs have committed: all of them, or those of one input partition. */
  onCommitted(only?: PartitionPosition): void {
    for (const { position, outputs } of this.#listening) {
      if (only === undefined || position === only) outputs.onCommitted?.();
    }
  }

  async #enqueue(entries: readonly RecordOutputs[], writer: RecordWriter): Promise<void> {
    for (const entry of entries) {
      if (entry.outputs.onCommitted !== undefined) this.#listening.push(entry);
      const onFailed = (error: CodedError): void => this.#onFailed(entry, error);
      const options = { waiter: { onStored: ignore, onFailed } };
      try {
        for (const output of entry.outputs) {
          const admitted = writer.enqueue(output, options);
          if (admitted !== undefined) await admitted;
        }
      } catch (thrown) {
        onFailed(CodedError.from(thrown));
        if (this.#open.failure !== undefined) throw this.#open.failure;
      }
    }
  }

  #onFailed(entry: RecordOutputs, cause: CodedError): void {
    if (this.#open.failure !== undefined) return;
    const error = namingInput(entry, cause);
    if (this.#blame(entry, error)) this.#refusal ??= error;
    else this.#open.fail(error);
  }
}

/** The failure of an output, with the place of the record that it was made from. */
function namingInput({ position, offset, outputs }: RecordOutputs, cause: CodedError): CodedError {
  const { code, message, details, outcomeUnknown } = cause;
  if (code === "TRANSACTION_ABORTED" || code === "PRODUCER_FENCED") return cause;
  const input = `${partitionName(position)} at offset ${offset}`;
  const result = `a result ${outputs.hasExpiries ? "of onExpiry or the handler near" : "for"} ${input}`;
  const place = { inputTopic: position.topic, inputPartition: position.partition };
  const failure = outcomeUnknown ? "was not acknowledged" : "was not stored";
  const error = new CodedError(code, `${result} ${failure}: ${message}`, {
    cause,
    details: { ...details, ...place, inputOffset: offset },
    outcomeUnknown,
  });
  return withEarlierError(error, outputs.handlerError);
}

function ignore(): void {}
