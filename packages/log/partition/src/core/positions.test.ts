import { describe, expect, it } from "vitest";
import { fetchPosition } from "./fetch-position.ts";
import { decodePartitionCommand, encodePartitionCommand } from "./partition-command.ts";

describe("the position of a fetch", () => {
  it("is right at each boundary", () => {
    const bounds = { logStartOffset: 10, readEndOffset: 20, logEndOffset: 25 };
    const at = (offset: number): string => fetchPosition(offset, bounds);
    expect([9, 10, 19, 20, 24, 25, 26].map(at)).toEqual([
      "below-start",
      "readable",
      "readable",
      "wait",
      "wait",
      "wait",
      "past-end",
    ]);
  });

  it("of an empty log is its end", () => {
    const bounds = { logStartOffset: 10, highWatermark: 10, logEndOffset: 10 };
    expect(fetchPosition(10, bounds)).toBe("wait");
    expect(fetchPosition(11, bounds)).toBe("past-end");
  });
});

describe("a command of a partition", () => {
  it("comes back as it was", () => {
    const command = { type: "log-start", offset: 2 ** 40 } as const;
    expect(decodePartitionCommand(encodePartitionCommand(command))).toEqual({
      ok: true,
      value: command,
    });
  });

  it.each([
    ["", undefined],
    ["{}", false],
    ['{"version":2,"type":"log-start","offset":1}', true],
    ['{"version":1,"type":"other","offset":1}', true],
    ['{"version":1,"type":"log-start","offset":1,"why":"retention"}', true],
    ['{"version":1,"type":"log-start","offset":-1}', false],
    ['{"version":1,"type":"log-start","offset":"1"}', false],
  ])("of another shape is none: %s, of a later release: %s", (text, isLater) => {
    const decoded = decodePartitionCommand(Buffer.from(text));
    expect(decoded).toMatchObject({ ok: false });
    expect(decoded).toMatchObject(isLater === undefined ? {} : { isLater });
  });
});
