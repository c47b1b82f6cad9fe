import { present } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { decodeGroupCheckpoint, groupKey } from "../../core/checkpoint-format.ts";
import { decodeWalRecords, WalRecordTable } from "../../core/wal-records.ts";
import { membershipAt, nextPlace, plainFrame } from "../../testing/frames.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

describe("a group's membership", () => {
  it("survives in the WAL, and in the checkpoint once the WAL is recycled", async () => {
    const fixture = await StoreFixture.open();
    const [group, other] = [await fixture.group(1), await fixture.group(2)];
    await fixture.write([{ group, frames: [], membership: membershipAt(7) }]);
    expect((await fixture.restart()).store.view(group).membership).toEqual(membershipAt(7));
    await fixture.appendData(other, 100, 500);
    await fixture.store.checkpoint();
    const { store } = await fixture.restart();
    expect(store.view(group).membership).toEqual(membershipAt(7));
    expect(store.view(other).membership).toBeUndefined();
  });

  it("must be stored before its configuration frame is dropped", async () => {
    const fixture = await StoreFixture.open({ segmentBytes: 1024 });
    const group = await fixture.group(1);
    const log = fixture.store.view(group);
    await fixture.appendData(group, 10);
    await fixture.write([{ group, frames: [plainFrame(nextPlace(log, 1), "config")] }]);
    await fixture.appendData(group, 10);
    await fixture.store.checkpoint();
    const durable = fixture.write([{ group, frames: [], membership: membershipAt(11) }]);
    log.dropPrefix(20);
    expect(log.firstIndex).toBeGreaterThan(1);
    expect(log.configIndexes).toEqual([11]);
    await durable;
    await fixture.store.checkpoint();
    await fixture.store.checkpoint();
    const reopened = (await fixture.restart()).store.view(group);
    expect(reopened.firstIndex).toBeGreaterThan(11);
    expect(reopened.membership).toEqual(membershipAt(11));
  });

  it("raises the version of a checkpoint, which is damaged without it from then on", async () => {
    const fixture = await StoreFixture.open();
    const group = await fixture.group(1);
    const stored = async (): Promise<string> => {
      await fixture.store.checkpoint();
      return Buffer.from(present(await fixture.keyValue.get(groupKey(group)), "value")).toString();
    };
    await fixture.appendData(group, 1);
    expect(await stored()).toMatch(/^\{"version":1,(?!.*membership)/);
    await fixture.write([{ group, frames: [], membership: membershipAt(1) }]);
    const text = await stored();
    expect(text).toMatch(/^\{"version":2,/);
    for (const field of ["membership", "voters", "revision"]) {
      expect(decodeGroupCheckpoint(Buffer.from(text.replace(field, "x")))).toBeUndefined();
    }
  });

  it("is no WAL record when it is cut anywhere", () => {
    const table = new WalRecordTable();
    const membership = membershipAt(3);
    table.addMembership(5, membership);
    expect(decodeWalRecords(table.bytes)).toEqual([{ type: "membership", group: 5, membership }]);
    for (let end = 1; end < table.sizeBytes; end++) {
      expect(decodeWalRecords(table.bytes.subarray(0, end))).toBeUndefined();
    }
  });
});
