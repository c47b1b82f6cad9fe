import { CodedError } from "@stratalog/base";
import type { Producer } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { LineSet } from "../shared/line-set.ts";
import { SentLines } from "./sent-lines.ts";

/** What a producer does with a record, as far as lines need it. */
type Enqueue = Producer["enqueue"];

const TOO_LARGE = new CodedError("MESSAGE_TOO_LARGE", "too large");
const UNSURE = new CodedError("REQUEST_TIMED_OUT", "no answer");

/** Takes each record, of which the value is its line, and stores those without an error. */
function enqueueTo(errors: Readonly<Record<number, CodedError>>): Enqueue {
  return ({ value }, { waiter } = {}) => {
    const error = errors[Number(value)];
    if (error === undefined) waiter?.onStored({ partition: 0 }, 0, 0);
    else waiter?.onFailed(error, waiter.tag);
  };
}

function sent(count: number, errors: Readonly<Record<number, CodedError>> = {}): SentLines {
  const lines = new SentLines({ bufferedBytes: 0, enqueue: enqueueTo(errors) });
  for (let line = 1; line <= count; line++) lines.send(line, { topic: "t", value: String(line) });
  return lines;
}

describe("SentLines", () => {
  it("names the lines after the last one that was sent", () => {
    const lines = sent(2);
    expect(lines.describe(LineSet.all, 3)).toBe("2 records stored; --lines 3- sends the rest");
  });

  it("names the failed lines when the producer takes them later, also beyond 32 bits", () => {
    const waiters: NonNullable<Parameters<Enqueue>[1]>["waiter"][] = [];
    const enqueue: Enqueue = (_record, { waiter } = {}) => {
      waiters.push(waiter);
      return Promise.resolve();
    };
    const lines = new SentLines({ bufferedBytes: 0, enqueue });
    for (const line of [3, 5, 2 ** 33]) lines.send(line, { topic: "t", value: "" });
    for (const waiter of waiters) waiter.onFailed(UNSURE, Int32Array.of(waiter.tag)[0]);
    expect(lines.describe(LineSet.all, 2 ** 33 + 9)).toContain(`--lines 3,5,${2 ** 33},`);
  });

  it("names the line that the producer refuses, at once or later", async () => {
    const refused = [
      new SentLines({ bufferedBytes: 0, enqueue: () => Promise.reject(TOO_LARGE) }),
      new SentLines({
        bufferedBytes: 0,
        enqueue: () => {
          throw TOO_LARGE;
        },
      }),
    ];
    for (const lines of refused) {
      lines.send(4, { topic: "t", value: "4" });
      await lines.settled();
      expect(lines.failure?.message).toBe("line 4 of the input: too large");
    }
  });

  it("names each failed line, and leaves out the stored ones after it", () => {
    const lines = sent(8, { 3: TOO_LARGE, 5: UNSURE });
    expect(lines.failure?.message).toBe("line 3 of the input: too large");
    expect(lines.describe(LineSet.all, 9)).toBe(
      "6 records stored; --lines 3,5,9- sends the rest and may store up to 1 twice",
    );
  });

  it("names all lines from the first failed one when there are too many ranges", () => {
    const odd = Array.from({ length: 20 }, (_, index) => [2 * index + 3, TOO_LARGE]);
    const lines = sent(50, Object.fromEntries(odd));
    expect(lines.describe(LineSet.all, 51)).toMatch(/--lines 3- .* may store up to 30 twice$/);
  });

  it("has room for a second line once the first is stored, while the buffer has room", async () => {
    const stored: (() => void)[] = [];
    const enqueue: Enqueue = (_record, { waiter } = {}) => {
      stored.push(() => waiter?.onStored({ partition: 0 }, 0, 0));
    };
    const producer = { bufferedBytes: 0, enqueue };
    const lines = new SentLines(producer);
    lines.send(1, { topic: "t", value: "1" });
    const backpressure = lines.backpressure();
    expect(backpressure).toBeInstanceOf(Promise);
    stored[0]?.();
    await backpressure;
    lines.send(2, { topic: "t", value: "2" });
    expect(lines.backpressure()).toBeUndefined();
    producer.bufferedBytes = 32 * 1024 * 1024;
    expect(lines.backpressure()).toBeInstanceOf(Promise);
  });
});

describe("LineSet", () => {
  it.each(["3", "3-", "1,5-7,9-"])("reads and writes %s", (text) => {
    expect(LineSet.parse(text)?.toString()).toBe(text);
  });

  it.each(["", "0", "-3", "7-5", "1;2", "1-2-3"])("refuses %j", (text) => {
    expect(LineSet.parse(text)).toBeUndefined();
  });

  it("contains its own lines only, also in the rest", () => {
    const some = LineSet.parse("2,5-7,9-");
    expect([1, 2, 3, 6, 8, 90].filter((line) => some?.has(line))).toEqual([2, 6, 90]);
    expect(some?.rest([2, 5], 7).toString()).toBe("2,5,7,9-");
    expect(LineSet.parse("1-3")?.rest([], 4).toString()).toBe("");
  });
});
