import { encodeUtf8, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { createFrame, type GroupLog, StoreFixture } from "@stratalog/log-store/testing";
import { testBatch } from "@stratalog/partition/testing";
import { patchLeaderEpoch } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import type { AuditAnswer } from "./audit-call.ts";
import { LogAudit } from "./log-audit.ts";
import { answeredIndex, sampleAt } from "./log-sample.ts";

/** A committed log. In `1 a b 2 c` a digit begins a term, and a letter is a command. */
async function logOf(entries: string): Promise<GroupLog> {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  let term = 0;
  const frames = entries.split(" ").map((word, at) => {
    const isNoop = /\d/.test(word);
    if (isNoop) term = Number(word);
    const content = {
      kind: isNoop ? "noop" : "command",
      payload: encodeUtf8(isNoop ? "" : word),
    } as const;
    return createFrame({ ...content, term, index: at + 1, baseOffset: 0, span: 0 });
  });
  await fixture.write([{ group, frames, hardState: { term, vote: 0, commit: frames.length } }]);
  return fixture.store.view(group);
}

async function answerOf(leader: GroupLog, { indexes }: LogAudit): Promise<AuditAnswer> {
  const samples = await Promise.all(
    indexes.map((index) => sampleAt(leader, answeredIndex(leader, index))),
  );
  const { lastIndex, hardState } = leader;
  return {
    group: 1,
    term: hardState.term,
    lastIndex,
    samples: samples.filter((each) => each !== undefined),
  };
}

it.each([
  ["1 a 2 b", "1 a 2 b c 3", "agrees"],
  ["1 a 2 b 3", "1 a 2 b 3", "agrees"],
  ["1 a 2 b c", "1 a 2 b x", "contradicts"],
  ["1 a 2 b 3", "1 a 2 x 3", "contradicts"],
  ["1 a 2 b y z", "1 a 2 x y z", "contradicts"],
  ["1 a 2 b", "1 a 2", "contradicts"],
  ["1 a b 2", "1 a 2 c", "contradicts"],
  ["1 a b c", "1 a 2 c", "contradicts"],
])("the log %s against a leader's %s: %s", async (own, leader, type) => {
  const audit = new LogAudit(await logOf(own), { isFromDisk: true });
  expect(await audit.judge(await answerOf(await logOf(leader), audit))).toMatchObject({ type });
});

it("a batch that has lost its transactional bit equals the one that has it", async () => {
  const sampleOf = async (value: string, isTransactional: boolean) => {
    const fixture = await StoreFixture.open();
    const group = await fixture.group(1);
    const producer = { id: TRANSACTIONAL_PRODUCER_ID_MIN, epoch: 0, sequence: 0, isTransactional };
    const payload = testBatch({ values: [value], producer });
    patchLeaderEpoch(payload, 0, 1);
    const frame = createFrame({ kind: "data", term: 1, index: 1, baseOffset: 0, span: 1, payload });
    await fixture.write([{ group, frames: [frame] }]);
    return sampleAt(fixture.store.view(group), 1);
  };
  expect(await sampleOf("a", true)).toEqual(await sampleOf("a", false));
  expect(await sampleOf("a", true)).not.toEqual(await sampleOf("b", false));
});

it("a queue's command agrees with the same command after an erasure has changed it", async () => {
  // The first byte of every command of a queue.
  const tag = "\u0002";
  const audit = new LogAudit(await logOf(`1 ${tag}erased`), { isFromDisk: true });
  const leader = await logOf(`1 ${tag}secret`);
  expect(await audit.judge(await answerOf(leader, audit))).toMatchObject({ type: "agrees" });
});

describe("a compacted log that ends at offset 4", () => {
  async function open() {
    const fixture = await StoreFixture.open();
    const group = await fixture.group(1);
    await fixture.appendData(group, 2);
    const audit = new LogAudit(fixture.store.view(group), { isFromDisk: true });
    const ask = async (tombstones?: AuditAnswer["tombstones"]): Promise<string> => {
      await audit.measure();
      const answer = {
        group,
        term: 9,
        lastIndex: 9,
        samples: [],
        ...(tombstones && { tombstones }),
      };
      return (await audit.judge(answer)).type;
    };
    return { audit, ask, catchUp: () => fixture.appendData(group, 3) };
  }

  it.each([
    [{ removedBelow: 4, agreedBelow: 4 }, "agrees"],
    [{ removedBelow: 5, agreedBelow: 5 }, "missed-tombstones"],
    // The leader tells a new replica nothing.
    [undefined, "agrees"],
  ])("takes no records before the leader has told %o: %s", async (tombstones, verdict) => {
    const { audit, ask } = await open();
    expect([audit.mustWait, await ask(tombstones), audit.mustWait]).toEqual([true, verdict, false]);
  });

  it("has missed tombstones that went while it caught up", async () => {
    const { ask, catchUp } = await open();
    expect(await ask({ removedBelow: 0, agreedBelow: 8 })).toBe("at-risk");
    await catchUp();
    expect(await ask({ removedBelow: 8, agreedBelow: 8 })).toBe("missed-tombstones");
  });

  it("is safe once it has got them in time", async () => {
    const { ask, catchUp } = await open();
    await ask({ removedBelow: 0, agreedBelow: 8 });
    await catchUp();
    expect(await ask({ removedBelow: 0, agreedBelow: 8 })).toBe("at-risk");
    expect(await ask({ removedBelow: 8, agreedBelow: 8 })).toBe("agrees");
  });
});

it("a log whose values all lie above its stored commit index can miss tombstones", async () => {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  await fixture.write([
    { ...fixture.dataWrite(group), hardState: { term: 1, vote: 0, commit: 0 } },
  ]);
  const audit = new LogAudit(fixture.store.view(group), { isFromDisk: true });
  await audit.measure();
  const tombstones = { removedBelow: 3, agreedBelow: 3 };
  const answer = { group, term: 9, lastIndex: 9, samples: [], tombstones };
  expect((await audit.judge(answer)).type).toBe("missed-tombstones");
});
