import { encodeUtf8, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { keyedRecords } from "@stratalog/log-store/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import { Dice } from "../kernel/dice.ts";
import type { ArchiveRun } from "./archive-run.ts";

const TIMEOUT_MS = 500;
const RETRY_MS = 100;
const PAUSES_MS = [0, 10, 60, 150, 300];
/** Some records are older than those before them. */
const AGES_MS = [0, 0, 0, 700];
const VALUE_BYTES_MAX = 150;

/** Writes until faults end. A batch is sent once: the history learns from the log if it was stored. */
export class SimWriter {
  readonly #run: ArchiveRun;
  readonly #dice: Dice;
  #recordCount = 0;

  constructor(run: ArchiveRun) {
    this.#run = run;
    this.#dice = new Dice(run.kernel.random.fork("writer"));
  }

  async writePlain(): Promise<void> {
    while (!this.#run.isCalm) await this.#send(new BatchBuilder({}));
  }

  /** Plays the coordinator too. No transaction is left open. */
  async writeTransactions(): Promise<void> {
    const [run, dice] = [this.#run, this.#dice];
    const { phases } = run.history;
    while (!run.isCalm && run.kernel.monotonicMs() < run.shape.transactionsMs) {
      const producerId = TRANSACTIONAL_PRODUCER_ID_MIN + phases.size;
      phases.set(producerId, "open");
      let [baseSequence, isWhole] = [0, true];
      for (let left = 1 + dice.below(3); left > 0 && isWhole; left--) {
        const producer = { producerId, producerEpoch: 0, baseSequence };
        const count = await this.#send(new BatchBuilder({ ...producer, isTransactional: true }));
        baseSequence += count;
        isWhole = count > 0;
      }
      phases.set(producerId, isWhole && dice.oneIn(2) ? "committing" : "aborting");
      while (
        "code" in (await run.call(TIMEOUT_MS, ({ replica }) => replica.endTransaction(producerId)))
      ) {
        await run.sleep(RETRY_MS);
      }
      await run.sleep(dice.pick(PAUSES_MS));
    }
  }

  /** Resolves with the count of acknowledged records, after a pause. */
  async #send(builder: BatchBuilder): Promise<number> {
    const [run, dice] = [this.#run, this.#dice];
    for (let left = 1 + dice.below(3); left > 0; left--) {
      const timestampMs = run.kernel.wallMs() - dice.pick(AGES_MS);
      const value = encodeUtf8(String(this.#recordCount++).padEnd(dice.below(VALUE_BYTES_MAX)));
      builder.append({ key: null, value, timestampMs, ...run.cluster.compaction?.nextUpdate() });
    }
    const batch = builder.build();
    const records = keyedRecords(batch);
    const request = { batch, acks: "all", timeoutMs: TIMEOUT_MS } as const;
    const outcome = await run.call(TIMEOUT_MS, ({ replica }) => replica.produce(request));
    const isStored = "value" in outcome;
    if (isStored) run.history.acknowledge(outcome.value.baseOffset, records);
    await run.sleep(isStored ? dice.pick(PAUSES_MS) : RETRY_MS);
    return isStored ? records.length : 0;
  }
}
