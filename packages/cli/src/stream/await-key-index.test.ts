import { ManualTime } from "@stratalog/base/testing";
import type { KeyIndexDescription } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { awaitKeyIndex } from "./await-key-index.ts";

const off = { state: "off", fraction: 0, diskBytes: 0, memoryBytes: 0 } as const;
const building = { ...off, state: "building", fraction: 0.5 } as const;
const ready = { ...off, state: "ready" } as const;
const misplacedKey = { key: "a", partition: 1, offset: 0n, rightPartition: 0 };
const failed = { ...off, state: "failed", misplacedKey } as const;

/** The first state is that before the change, and the last one stays. Ctrl-C comes after 10 s. */
async function wait([before = off, ...answers]: readonly KeyIndexDescription[]) {
  const time = new ManualTime();
  const interrupt = new AbortController();
  time.after(10_000, () => interrupt.abort());
  let said = "";
  const say = (text: string): void => void (said += text);
  const code = awaitKeyIndex("t", before, {
    describe: async () => (answers.length > 1 ? answers.shift() : answers[0]) ?? off,
    output: { line: say, fields: () => {}, note: say, progress: say },
    signal: interrupt.signal,
    clock: time,
    timers: time,
  });
  for (let step = 0; step < 110; step++) await time.advanceAsync(100);
  return { code: await code, said };
}

describe("the wait for a key index", () => {
  it.each([
    ["shows the progress", [off, building, ready], 0, /50%.*ready/],
    ["passes over a stale broker", [off, off, building, off, ready], 0, /ready/],
    ["passes over an earlier failure", [failed, failed, building, ready], 0, /ready/],
    ["ends at the same failure again", [failed, failed], 1, /the key "a"/],
    ["ends when another turns it off", [off, building, off], 6, /turned it off/],
    ["ends at Ctrl-C", [off, building], 130, /continues/],
  ])("%s", async (_claim, states, code, text) => {
    expect(await wait(states)).toEqual({ code, said: expect.stringMatching(text) });
  });
});
