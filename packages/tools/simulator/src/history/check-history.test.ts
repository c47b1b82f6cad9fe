import { describe, expect, it } from "vitest";
import type { AnomalyKind } from "./anomaly.ts";
import { checkHistory } from "./check-history.ts";
import type { End, HistoryEvent } from "./history-event.ts";
import { parseHistory } from "./parse-history.ts";

type Events = readonly HistoryEvent[];

const A = { topic: "a", partition: 0 } as const;
const OUT = { topic: "out", partition: 0 } as const;
const INPUT = { topic: "in", partition: 0, group: "g" } as const;

/** A transaction whose commit is requested at 100 and answered at 110. A value's key is its first letter. */
function transaction(txn: string, outcome: End["outcome"], ...values: readonly string[]): Events {
  const sender = { type: "send", instance: "p", txn, topic: "a" } as const;
  return [
    ...values.map((value) => ({ ...sender, value, key: value.charAt(0) })),
    { type: "commit", txn, atMs: 100 },
    { type: "end", txn, outcome, atMs: 110 },
  ];
}

/** The log in the end; a hole is an empty text. */
function stored(values: readonly string[], place: typeof A | typeof OUT = A): Events {
  return values.flatMap((value, offset) =>
    value === "" ? [] : [{ type: "stored", ...place, offset, value }],
  );
}

const read = (value: string, offset: number, atMs = 200): HistoryEvent => ({
  type: "read",
  reader: "r",
  ...A,
  offset,
  value,
  atMs,
});
const ack = (value: string, offset: number): HistoryEvent => ({ type: "ack", ...A, offset, value });
const seek = (to: { offset?: number }): HistoryEvent => ({
  type: "seek",
  reader: "r",
  ...A,
  ...to,
});
const offsets = (txn: string, offset: number): HistoryEvent => ({
  type: "offsets",
  ...INPUT,
  txn,
  offset,
});
const position = (offset: number, when: { fromMs?: number } = {}): HistoryEvent => ({
  type: "position",
  ...INPUT,
  offset,
  ...when,
});
const started = (instance: string, fromMs: number, atMs: number): HistoryEvent => ({
  type: "started",
  transactionalId: "id",
  instance,
  fromMs,
  atMs,
});

const XYZ = [...transaction("t", "committed", "x", "y", "z"), ...stored(["x", "y", "z"])];
const COMPACTED: HistoryEvent = { type: "compacted", topic: "a" };

/** The inputs x, y and z, and what a pipeline made of them. */
function pipeline(outputs: readonly string[], groupOffset?: number): Events {
  const group = groupOffset === undefined ? {} : { group: "g" };
  return [
    ...XYZ,
    ...stored(outputs, OUT),
    { type: "pipeline", from: "a", to: "out", ...group },
    { type: "position", ...A, group: "g", offset: groupOffset ?? -1 },
  ];
}

const PLANTED: readonly (readonly [string, readonly AnomalyKind[], Events])[] = [
  [
    "a read of an aborted value",
    ["aborted-read"],
    [...transaction("t", "aborted", "x"), read("x", 0)],
  ],
  [
    "a stored value whose commit nobody requested",
    ["aborted-read"],
    [...transaction("t", "unknown", "x").slice(0, 1), ...stored(["x"])],
  ],
  ["a read before the commit was requested", ["early-read"], [...XYZ, read("x", 0, 99)]],
  ["a value that nobody sent", ["never-sent"], stored(["x"])],
  ["a lost value", ["lost"], [...transaction("t", "committed", "x", "y"), ...stored(["x"])]],
  [
    "a lost plain value",
    ["lost"],
    [{ type: "send", instance: "p", topic: "a", value: "x" }, ack("x", 0)],
  ],
  [
    "a value that was read and is gone",
    ["lost"],
    [...transaction("t", "unknown", "x"), read("x", 0)],
  ],
  [
    "a lost value above the log start",
    ["lost"],
    [...transaction("t", "committed", "x"), ack("x", 3), { type: "trimmed", ...A, offset: 3 }],
  ],
  [
    "a key's last value that an aborted one has displaced",
    ["lost"],
    [
      ...transaction("t", "committed", "k1", "k2"),
      ...transaction("u", "aborted", "k3"),
      COMPACTED,
      ack("k1", 0),
      ack("k2", 1),
      ack("k3", 2),
      ...stored(["k1"]),
    ],
  ],
  ["a doubled value", ["doubled"], [...transaction("t", "committed", "x"), ...stored(["x", "x"])]],
  [
    "two values at one offset",
    ["two-values-at-one-offset"],
    [...XYZ, ...transaction("u", "aborted", "w"), ack("w", 1)],
  ],
  ["one value at two offsets", ["one-value-at-two-offsets"], [...XYZ, ack("z", 7)]],
  [
    "a producer's values out of order",
    ["producer-order"],
    [
      ...transaction("t", "committed", "x"),
      ...transaction("u", "committed", "y"),
      ...stored(["y", "x"]),
    ],
  ],
  ["a reader that skips", ["reader-skips"], [...XYZ, read("x", 0), read("z", 2)]],
  ["a reader that begins too late", ["reader-skips"], [...XYZ, seek({ offset: 0 }), read("y", 1)]],
  ["a reader that repeats", ["reader-goes-back"], [...XYZ, read("x", 0), read("x", 0)]],
  [
    "a torn unknown transaction",
    ["torn"],
    [...transaction("t", "unknown", "x", "y"), ...stored(["x"])],
  ],
  [
    "offsets of an unknown transaction without its records",
    ["offsets-without-records"],
    [...transaction("t", "unknown", "x"), offsets("t", 5), position(5)],
  ],
  [
    "offsets of an aborted transaction",
    ["offsets-without-records"],
    [...transaction("t", "aborted", "x"), offsets("t", 5), position(5, { fromMs: 50 })],
  ],
  [
    "records of an unknown transaction without its offsets",
    ["records-without-offsets"],
    [...transaction("t", "unknown", "x"), offsets("t", 5), ...stored(["x"]), position(-1)],
  ],
  [
    "an old offset handed out after the records were read",
    ["records-without-offsets"],
    [...XYZ, offsets("t", 5), read("x", 0, 102), position(-1, { fromMs: 105 }), position(5)],
  ],
  [
    "a fenced instance that commits",
    ["fenced-commit"],
    [...XYZ, started("p", 0, 10), started("q", 20, 99)],
  ],
  ["a pipeline's input twice", ["input-twice"], pipeline(["x|1", "y|1", "y|2", "z|2"], 3)],
  ["a pipeline's input never", ["input-never"], pipeline(["x", "z"])],
  ["an output of nothing", ["output-without-input"], pipeline(["x", "y", "z", "w"])],
  [
    "a pipeline's offsets without its outputs",
    ["input-never", "offsets-without-records"],
    pipeline(["x", "y"], 3),
  ],
  [
    "a pipeline's outputs without its offsets",
    ["records-without-offsets"],
    pipeline(["x", "y", "z"], 2),
  ],
];

const ALLOWED: readonly (readonly [string, Events])[] = [
  [
    "a reader that passes aborted records, and one that seeks",
    [
      ...transaction("t", "committed", "x"),
      ...transaction("u", "aborted", "w"),
      ...transaction("v", "committed", "y", "z"),
      ack("w", 1),
      ...stored(["x", "", "y", "z"]),
      seek({ offset: 0 }),
      read("x", 0, 100),
      read("y", 2),
      seek({}),
      read("x", 0),
      seek({ offset: 3 }),
      read("z", 3),
    ],
  ],
  [
    "unknown transactions that are whole or absent",
    [
      ...transaction("t", "unknown", "x", "y"),
      offsets("t", 5),
      ...transaction("u", "unknown", "z"),
      offsets("u", 6),
      ack("z", 2),
      ...stored(["x", "y"]),
      position(5),
    ],
  ],
  [
    "records that retention or compaction took",
    [
      ...transaction("t", "committed", "x", "y", "k1", "k2"),
      ack("x", 0),
      ack("y", 1),
      ack("k1", 2),
      ...stored(["", "", "", "k2"]),
      COMPACTED,
      { type: "trimmed", ...A, offset: 2 } as const,
      read("x", 0),
      read("k2", 3),
    ],
  ],
  [
    "an old offset before anybody knew of the commit",
    [...XYZ, offsets("t", 5), position(-1, { fromMs: 105 }), position(5)],
  ],
  ["a commit while a successor starts", [...XYZ, started("p", 0, 10), started("q", 20, 101)]],
  [
    "a commit of one of two that started together",
    [...XYZ, started("p", 0, 10), started("q", 5, 20)],
  ],
  ["a pipeline in any order", pipeline(["z|a", "x", "y|b"], 3)],
];

describe("the checker of histories", () => {
  it.each(PLANTED)("finds %s", (_name, kinds, events) => {
    expect(checkHistory(events).anomalies.map(({ kind }) => kind)).toEqual(kinds);
  });

  it.each(ALLOWED)("allows %s", (_name, events) => {
    expect(checkHistory(events).anomalies).toEqual([]);
  });

  it("counts what it has seen", () => {
    const others = [...transaction("u", "unknown", "v"), ...transaction("w", "aborted", "w")];
    expect(checkHistory([...pipeline(["x"]), ...others, read("v", 3)]).counts).toEqual({
      committed: 1,
      aborted: 1,
      unknown: 1,
      unknownCommitted: 1,
      sent: 5,
      read: 1,
      stored: 4,
      outputs: 1,
    });
  });

  it("refuses a history that uses a value twice, or commits without a request", () => {
    expect(() => checkHistory([...XYZ, ...XYZ])).toThrow(/must be unique/);
    expect(() => checkHistory(XYZ.filter(({ type }) => type !== "commit"))).toThrow(/without/);
  });
});

describe("a history as JSON lines", () => {
  const events = [...PLANTED.flatMap(([, , all]) => all), read("x", 0, 1.5)];
  const lines = events.map((event) => `${JSON.stringify(event)}\n`).join("");

  it("is read back, without a last line that was cut off", () => {
    expect(parseHistory(`${lines}{"type":"comm`)).toEqual(events);
  });

  it.each([
    '{"type":"comm\n',
    '{"type":"commit","txn":"t"}',
    '{"type":"send","instance":"p","tx":"t","topic":"a","value":"x"}\n',
  ])("is refused with the bad line %j", (line) => {
    expect(() => parseHistory(lines + line)).toThrow(`line ${events.length + 1} of a history`);
  });
});
