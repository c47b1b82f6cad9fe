import { groupNumber } from "@stratalog/base";
import { belongsToTransaction, crc32c, recordCountOf, writeInt32 } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import type { Frame } from "../../core/frame.ts";
import { pullFrom } from "../../testing/copy-crash-run.ts";
import { nextPlace, plainFrame } from "../../testing/frames.ts";
import { EAGER_POLICY, eagerRequest, FullLog, keyedFrame } from "../../testing/keyed-log.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "../groups/group-log.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";
import type { CleaningRequest } from "./log-cleaner.ts";

const group = groupNumber(1);

/**
 * A log that is written in words. `a` sets the key a and `-a` deletes it; `0a` does so in the
 * transaction of writer 0, and `0?` is a batch that cannot be read. `0+` commits, `0!` aborts,
 * `*` is another command, and `|` ends a segment.
 */
async function logOf(words: string) {
  const fixture = await StoreFixture.open({ indexIntervalBytes: 256 });
  const log = fixture.store.view(await fixture.group(group));
  const cleaner = fixture.store.openCleaner(group);
  const full = new FullLog();
  const { transactions } = full;
  const frameOf = (word: string): Frame => {
    const place = nextPlace(log, 1);
    const [, writer, minus, key = ""] = /^(\d)?(-)?(.+)$/.exec(word) ?? [];
    if (key === "*") return plainFrame(place, "command", Uint8Array.of(2));
    if (key === "+" || key === "!") {
      transactions.end(Number(writer), place.baseOffset, key === "+" ? "commit" : "abort");
      return transactions.endFrame(place);
    }
    const id = writer === undefined ? writer : transactions.write(Number(writer), place.baseOffset);
    const frame = keyedFrame(place, [[key, minus === undefined ? "v" : null]], id);
    if (key === "?") {
      frame.payload[64] = 2;
      writeInt32(frame.payload, 17, crc32c(frame.payload, 21));
    }
    return frame;
  };
  const write = async (more: string): Promise<void> => {
    for (const word of more.split(" ")) {
      if (word === "|") {
        await fixture.store.checkpoint();
        await cleaner.sealOverdue(EAGER_POLICY);
        continue;
      }
      const frame = frameOf(word);
      full.add(frame);
      const hardState = { term: 1, vote: 0, commit: frame.index };
      await fixture.write([{ group, frames: [frame], hardState }]);
    }
  };
  const clean = async (request: Partial<CleaningRequest> = {}): Promise<boolean> => {
    const eager = eagerRequest(fixture.fileSystem, transactions.stableOffset(log.nextOffset));
    const isCleaned = await cleaner.clean({ ...eager, transactions, ...request });
    await cleaner.persist();
    return isCleaned;
  };
  const agree = (policy = EAGER_POLICY): void => {
    if (cleaner.awaitsAgreement) cleaner.agree(cleaner.durableCleanOffset, policy);
  };
  await write(words);
  return { fixture, log, cleaner, full, write, clean, agree };
}

/** By entry: `b` a batch, `t` one of a transaction, `h` a header, `c` a command, `_` a gap. */
async function shapeOf(log: GroupLog): Promise<string> {
  let shape = "";
  while (shape.length < log.lastIndex) {
    const frames = await log.fetchFrames(shape.length + 1, log.lastIndex + 1, Infinity);
    if (frames === "compacted") break;
    for (const { kind, payload } of frames) {
      if (kind !== "data") shape += kind === "gap" ? "_" : "c";
      else if (belongsToTransaction(payload, 0)) shape += "t";
      else shape += recordCountOf(payload, 0) === 0 ? "h" : "b";
    }
  }
  return shape;
}

describe("A round", () => {
  it.each([
    ["lets a committed record supersede a key", "a 0a 0+ |", [], "_bc"],
    ["lets no aborted record do so", "a b 0a 0-b 0! |", [], "bb__c"],
    ["tells the writers of interleaved batches apart", "0a 1b 0c 0! 1+ |", [], "_b_cc"],
    ["tells a writer's transactions apart", "0a 0! 0b 0! 0c 0+ 0d 0! |", [], "_c_cbc_c"],
    ["ends before an open transaction", "a a | a 0a | a |", [], "_bbtb"],
    ["knows an outcome from a later segment", "a 0a | 0!", [], "b_c"],
    ["clears the bit of pinned headers", "0a 0+ 0a 0! a |", [0, 1], "hchcb"],
    ["settles batches that it cannot read", "0? 0+ 0? 0! |", [], "bc_c"],
  ])("%s", async (_, words, pinned, shape) => {
    const { log, clean } = await logOf(words);
    await clean({ pinnedOffsets: () => pinned });
    expect(await shapeOf(log)).toBe(shape);
  });

  it("counts only when the replica has stored which transactions have ended", async () => {
    const { cleaner, full, clean } = await logOf("0a 0+ b |");
    full.transactions.save = () => Promise.resolve(false);
    await expect(clean()).rejects.toMatchObject({ code: "STORAGE_FULL" });
    expect(cleaner.status().cleanOffset).toBe(0);
  });

  it("keeps the last record that readers see, until there is a later one", async () => {
    const { log, write, clean, agree } = await logOf("a -a 0b 0c 0d 0! |");
    await clean();
    agree();
    expect([await clean(), await shapeOf(log)]).toEqual([false, "_b___c"]);
    await write("0b");
    expect(await clean()).toBe(false);
    await write("0+");
    expect([await clean(), await shapeOf(log)]).toEqual([true, "_____ctc"]);
  });
});

describe("The end of a transaction", () => {
  it("goes a retention after the agreement, also in a log without tombstones", async () => {
    const { fixture, log, clean, agree } = await logOf("0a 0+ * 0b 0! c |");
    const policy = { ...EAGER_POLICY, deleteRetentionMs: 100 };
    await clean({ policy });
    fixture.time.advance(500);
    await clean({ policy });
    agree(policy);
    fixture.time.advance(99);
    expect([await clean({ policy }), await shapeOf(log)]).toEqual([false, "bcc_cb"]);
    expect(log.endsRemovedBelow).toBe(0);
    fixture.time.advance(1);
    expect([await clean({ policy }), await clean({ policy })]).toEqual([true, false]);
    expect([await shapeOf(log), log.endsRemovedBelow]).toEqual(["b_c__b", 3]);
  });

  it.each(["0a 0+ 0b 0+ |", "0a 0+ 0b | 0+"])("stays at the agreed offset: %s", async (words) => {
    const { log, write, clean, agree } = await logOf(words);
    const settle = async (): Promise<string> => {
      await clean();
      agree();
      await clean();
      return shapeOf(log);
    };
    expect(await settle()).toBe("b_bc");
    await write("c |");
    expect(await settle()).toBe("b_b_b");
  });

  it("does not make the log forget a tombstone in an older segment", async () => {
    const { log, write, clean, agree } = await logOf("-a | 0b | 0c 0! 0d 0! |");
    const policy = { ...EAGER_POLICY, mergeSpanMs: -1 };
    await clean({ policy });
    agree();
    await clean({ policy });
    expect(await shapeOf(log)).toBe("b____c");
    await write("e");
    await clean({ policy });
    expect(await shapeOf(log)).toBe("_____cb");
  });

  it("leaves a gap without offsets, which a restart, a copy and the inspection accept", async () => {
    const { fixture, log, full, clean, agree } = await logOf("0a 1b 0+ 1+ 0c 0+ d |");
    await clean();
    agree();
    await clean();
    const { store } = await StoreFixture.open();
    await store.copies.fill(log.descriptor, async (copy) => {
      await pullFrom(log, copy);
      await copy.adopt({ logStartOffset: 0, alongWith: [] });
    });
    expect(await shapeOf(store.view(group))).toBe("bb__b_b");
    await full.check((await fixture.restart()).store.view(group), 4);
    await fixture.store.close();
    const { problems } = await inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY });
    expect(problems).toEqual([]);
  });

  it("leaves a changelog with two bytes for each commit", async () => {
    const { log, write, clean, agree } = await logOf("a");
    const policy = { ...EAGER_POLICY, minDirtyRatio: 0.5, maxLagMs: Infinity };
    const pace = {
      sizes: () => ({ blockBytes: 1e6, stepBytes: 1e6, syncBytes: 1e6 }),
      admit: () => Promise.resolve(),
    };
    for (let pass = 0; pass < 4; pass++) {
      await write(`${"0a 0+ ".repeat(40)}|`);
      await clean({ policy, pace });
      agree(policy);
      await clean({ policy, pace });
    }
    expect(log.sizeBytes).toBeLessThan(2 * 160 + 400);
  });
});
