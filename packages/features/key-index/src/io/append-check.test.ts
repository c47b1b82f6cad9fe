import { encodeUtf8 } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { IndexHarness } from "../testing/index-harness.ts";

const [a, b] = [{ key: "a" }, { key: "b" }];
const others = Array.from({ length: 20 }, (_, at) => ({ key: `k${at}` }));
const expecting = (revisions: object) => ({
  checksIds: true,
  conditions: Object.entries(revisions).map(([key, expected]) => ({
    key: encodeUtf8(key),
    expected,
  })),
});

describe("a batch with a list of conditions", () => {
  it("is stored whole or refused with every loser, also for keys that it does not write", async () => {
    const index = await IndexHarness.open();
    await index.append([a, ...others]);
    await index.append([b]);
    const refusal = await index.append([a], expecting({ a: 0, b: 3, c: "some", k0: "none" }));
    expect(Object.fromEntries(refusal.failed)).toEqual({ 1: 21, 2: "none", 3: 1 });
    expect(await index.append([a, b], expecting({ a: 0, b: 21, c: "none", k0: "some" }))).toBe(22);
  });

  it("learns of known ids and conflicts in one refusal", async () => {
    const index = await IndexHarness.open({ settings: { idWindowMs: 60_000 } });
    await index.append([
      { ...a, id: "x" },
      { ...a, id: "y" },
    ]);
    const refusal = await index.append(
      [
        { ...a, id: "x" },
        { ...b, id: "y" },
      ],
      expecting({ a: 1, b: 7 }),
    );
    expect([...refusal.offsets.values()]).toEqual([0]);
    expect([...refusal.failed.keys()]).toEqual([1]);
  });

  it("is not refused before the records of all losers have committed", async () => {
    const index = await IndexHarness.open();
    await index.append([a]);
    void index.send([b]);
    const refused = index.send([a], expecting({ b: "none", a: "none" }));
    await index.settle();
    index.partition.raft.becomeFollower({ leader: 2, truncate: true });
    expect(await refused).toMatchObject({ code: "NOT_LEADER" });
  });

  it("may not name a key twice", async () => {
    const index = await IndexHarness.open();
    const { conditions } = expecting({ a: "none" });
    const twice = { conditions: [...conditions, ...conditions] };
    expect(await index.append([a], twice)).toMatchObject({ code: "INVALID_REQUEST" });
  });
});

it("a cached block saves the read, but does not hide a newer run", async () => {
  const index = await IndexHarness.open();
  await index.append([a, ...others]);
  let readCount = 0;
  index.fileSystem.observer = async ({ operation }) => {
    if (operation === "read") readCount++;
  };
  const revision = async () =>
    (await index.append([a], { expected: "none" })).details.actualRevision;
  expect([await revision(), await revision(), readCount]).toEqual([0, 0, 1]);
  await index.append([a, ...others]);
  expect([await revision(), await revision()]).toEqual([21, 21]);
});
