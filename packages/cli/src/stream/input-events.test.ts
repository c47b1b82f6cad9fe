import { describe, expect, it } from "vitest";
import { eventsOfLines } from "./input-events.ts";

function read(input: string, encoding: BufferEncoding = "utf8") {
  const lines = input.split("\n").map((line, at) => ({
    place: `line ${at + 1}`,
    bytes: Buffer.from(line, encoding),
  }));
  const { events, doubt } = eventsOfLines(lines);
  return { events: events.map((event) => Buffer.from(event).toString()), doubt };
}

describe("the events of an input", () => {
  it.each([
    ["lines", '{"a": 1}\n[2]\n3', ['{"a": 1}', "[2]", "3"]],
    [
      "an indented object",
      '{\n\t"a": "x } \\" y",\n  "b": [1, {}]\n}',
      ['{"a":"x } \\" y","b":[1,{}]}'],
    ],
    ["indented objects", '{\n "a": 9007199254740993\n}\n{\n}', ['{"a":9007199254740993}', "{}"]],
    ["joined files", '{"a":1}\n\uFEFF{"a":2}{"a":3}', ['{"a":1}', '{"a":2}', '{"a":3}']],
    ["lines that end with CR", '{"a":1}\r{"a":2}', ['{"a":1}', '{"a":2}']],
  ])("are JSON: %s", (_name, input, events) => {
    expect(read(input)).toEqual({ events, doubt: undefined });
  });

  it.each([
    ["a title", 'Events\n{"a":1}', "line 1 is not JSON"],
    ["a cut line", '{"a":1}\n{"a":', "line 2 is not JSON"],
    ["commas", '{"a":1},\n{"a":2}', "line 1 is not JSON"],
    ["a lost quote", "{type:Added}", "line 1 is not JSON"],
    ["an indented mistake", '{\n "a": 1 2\n}', "the input is not JSON"],
    ["another encoding", '{"a":"é"}', "line 1 is not UTF-8"],
  ])("are broken JSON: %s", (_name, input, problem) => {
    const doubt = { problem: expect.stringContaining(problem), isBrokenJson: true };
    expect(read(input, "latin1").doubt).toEqual(doubt);
  });

  it("may be text", () => {
    const events = ["[INFO] started", "{:a 1}"];
    expect(read(events.join("\n"))).toMatchObject({ events, doubt: { isBrokenJson: false } });
  });

  it("are not an indented list", () => {
    expect(() => read('[\n {"a":1}\n]')).toThrow("jq -c '.[]'");
  });
});
