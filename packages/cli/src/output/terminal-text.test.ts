import { afterEach, expect, it, vi } from "vitest";
import { clientWarnings } from "./client-warnings.ts";
import { ProcessOutput } from "./output.ts";
import { formatTable } from "./table.ts";
import { shownBytes } from "./terminal-text.ts";

const HOSTILE = "shop\u001b[2K\r\u009b\u202e";
const SHOWN = String.raw`shop\u001b[2K\u000d\u009b\u202e`;
const { isTTY } = process.stdout;

afterEach(() => {
  process.stdout.isTTY = isTTY;
  vi.restoreAllMocks();
});

/** What reaches both streams. */
function written(print: (output: ProcessOutput) => void, isTerminal = false): Buffer {
  const chunks: Buffer[] = [];
  process.stdout.isTTY = isTerminal;
  for (const stream of [process.stdout, process.stderr]) {
    vi.spyOn(stream, "write").mockImplementation((data) => chunks.push(Buffer.from(data)) > 0);
  }
  print(new ProcessOutput(() => {}));
  return Buffer.concat(chunks);
}

it("escapes control characters in data, messages and the SDK's warnings", () => {
  const all = written((output) => {
    output.line(HOSTILE);
    output.note(HOSTILE);
    clientWarnings.warn({}, HOSTILE);
  });
  expect(all.toString()).toBe(`${SHOWN}\n${SHOWN}\nstrata: ${SHOWN}\n`);
});

it("leaves the meaning of JSON as it is", () => {
  const value = { [HOSTILE]: `\\\u007f${HOSTILE}` };
  const json = written((output) => output.line(JSON.stringify(value, undefined, 2))).toString();
  expect(json).toMatch(/^[ -~\n]*$/);
  expect(JSON.parse(json)).toEqual(value);
});

it("lets no cell forge a row or shift a column", () => {
  expect(formatTable(["id", "n"], [["a\nb\u001b[1m", 1]]).split("\n")).toEqual([
    "ID                 N",
    String.raw`a\u000ab\u001b[1m  1`,
  ]);
});

it("passes the bytes of records into a pipe, and shows them on a terminal", () => {
  const fields = [Buffer.from(HOSTILE), Buffer.of(0xe0, 0xc5), Buffer.of(0, 0, 0, 42)];
  expect(written((output) => output.fields(fields)).toString("hex")).toBe(
    `${fields.map((field) => field.toString("hex")).join("09")}0a`,
  );
  expect(written((output) => output.fields(fields), true).toString()).toBe(
    `${SHOWN}\thex e0 c5\thex 00 00 00 2a\n`,
  );
});

it("shows JSON behind a schema id as text, and Avro as hex", () => {
  expect(shownBytes(Buffer.from('\0\0\0\0\f{"a":1}'))).toBe('#12 {"a":1}');
  expect(shownBytes(Buffer.from("\0\0\0\0\fT"))).toBe("hex 00 00 00 00 0c 54");
});
