import { describe, expect, it } from "vitest";
import type { Chunks, SnapshotEnd } from "../../core/partition-snapshot.ts";
import { COUNT, CountingPart, pagesOf } from "../../testing/counting-part.ts";
import {
  batchEntry,
  logStartEntry,
  PART_CONTRACT,
  type PartSubject,
} from "../../testing/part-contract.ts";
import { testBatch } from "../../testing/replica-harness.ts";

const NOOP = { kind: "noop", payload: new Uint8Array(0), span: 0 } as const;
const batch = batchEntry();
const from = (id: number, sequence: number, epoch = 0) => ({ producer: { id, epoch, sequence } });

const producers: PartSubject = {
  history: [
    batchEntry(from(1, 0)),
    batchEntry(from(2, 0)),
    NOOP,
    batch,
    ...[1, 2, 3, 4, 5].map((sequence) => batchEntry(from(1, sequence))),
    batchEntry(from(3, 0)),
    logStartEntry(3),
    batchEntry(from(3, 0, 1)),
  ],
  observe: ({ replica }) => replica.producerOffsets(),
  propose: ({ replica }) => {
    replica.produce({ batch: testBatch(from(2, 1)), acks: "all", timeoutMs: 1 }).catch(() => {});
  },
};

const logStart: PartSubject = {
  history: [batch, batch, logStartEntry(1), logStartEntry(2), NOOP, batch, logStartEntry(3), batch],
  observe: ({ replica }) => replica.logStartOffset,
  propose: ({ replica, log }) => {
    const file = { sizeBytes: 1, maxTimestampMs: 0, createdMs: 0, nextOffset: 4 };
    log.files = [0, 4].map((baseOffset) => ({ ...file, baseOffset }));
    const config = { maxMessageBytes: 1, retentionMs: -1, hasLogAppendTime: false };
    replica.updateConfig({ ...config, retentionBytes: 0 });
    replica.maintain();
  },
};

function counting(Part: typeof CountingPart): PartSubject<CountingPart> {
  return {
    create: (context) => new Part(context),
    history: [batch, COUNT, COUNT, batch, logStartEntry(1), COUNT, NOOP, COUNT, batch, COUNT],
    observe: ({ part }) => part.counted.map(({ index }) => index),
    propose: ({ part }) => part.propose(),
  };
}

class KnowsItsPast extends CountingPart {
  stateAt(end: SnapshotEnd): Chunks | undefined {
    return pagesOf(this.counted.filter(({ index }) => index <= end.index));
  }
}

describe.each<[string, PartSubject]>([
  ["the producers", producers],
  ["the log start", logStart],
  ["a keyed part that hands over its present", counting(CountingPart)],
  ["a keyed part that hands over its past", counting(KnowsItsPast)],
])("%s", (_name, subject) => {
  it.each(Object.entries(PART_CONTRACT))("%s", (_claim, check) => check(subject));
});

describe("the contract fails for a part", () => {
  it("that applies a command twice", async () => {
    class TakesPresentForPast extends CountingPart {
      stateAt(): Chunks | undefined {
        return this.save();
      }
    }
    const check = PART_CONTRACT["is the same in a copy"](counting(TakesPresentForPast));
    await expect(check).rejects.toThrow("[2,3,6,8,10,2,3,6,8,10] in place of [2,3,6,8,10]");
  });

  it("that loses a command at a snapshot", async () => {
    class SavesOnlyAfterRecords extends CountingPart {
      #last: { readonly offset: number; readonly chunks: Chunks | undefined } | undefined;
      override save(): Chunks | undefined {
        const offset = this.context.state.appliedEndOffset;
        if (this.#last?.offset !== offset) this.#last = { offset, chunks: super.save() };
        return this.#last.chunks;
      }
    }
    const check = PART_CONTRACT["is the same after a restart"](counting(SavesOnlyAfterRecords));
    await expect(check).rejects.toThrow("[2,3,8,10] in place of [2,3,6,8,10]");
  });

  it("that loses a command in a copy", async () => {
    class CutsItsPastByOffset extends CountingPart {
      stateAt({ nextOffset }: SnapshotEnd): Chunks | undefined {
        return pagesOf(this.counted.filter(({ baseOffset }) => baseOffset < nextOffset));
      }
    }
    const check = PART_CONTRACT["is the same in a copy"](counting(CutsItsPastByOffset));
    await expect(check).rejects.toThrow("[3,6,8,10] in place of [2,3,6,8,10]");
  });

  it("that changes its committed state without a frame", async () => {
    class TidiesByItself extends CountingPart {
      maintain(): void {
        this.counted.shift();
      }
    }
    const check = PART_CONTRACT["keeps its state through maintenance on a follower"];
    await expect(check(counting(TidiesByItself))).rejects.toThrow("[3,6,8,10] in place of");
  });

  it("that keeps what it proposed", async () => {
    class KeepsProposed extends CountingPart {
      override dropProposed(): void {}
    }
    const check = PART_CONTRACT["drops what it proposed when leadership ends"];
    await expect(check(counting(KeepsProposed))).rejects.toThrow("proposals in leadership 2");
  });
});
