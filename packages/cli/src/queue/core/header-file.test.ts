import { expect, it } from "vitest";
import { parseHeaderFile } from "./header-file.ts";

it.each(["\n", "\r\n", "\r"])(
  "reads lines that end with %j, apart from blanks and comments",
  (end) => {
    const lines = [
      "# staging",
      "",
      "Authorization: Bearer a:b # c ",
      " \t",
      "  X-Team :\tmail",
      "",
    ];
    expect([...parseHeaderFile(lines.join(end), false)]).toEqual([
      ["authorization", "Bearer a:b # c"],
      ["x-team", "mail"],
    ]);
  },
);

it.each([
  ["hidden", '"Name: value"'],
  ["Bearer hidden: x", '"Name: value"'],
  ['"X-Hidden: x"', '"Name: value"'],
  ["X-Hidden=x", '"Name: value"'],
  [": hidden", '"Name: value"'],
  ["X-Hidden:", "no value"],
  ["X-Key: “hidden”", "ASCII"],
  ["X-Key: hidden\u001B[2J", "ASCII"],
  ["X-Key: hidden\u2028x", "ASCII"],
  ["Webhook-Hidden: x", "only the worker sets webhook-*"],
  ["webhook_id: hidden", "only the worker sets webhook-*"],
  ["Stratalog-Key: hidden", "only the worker sets webhook-*"],
  ["Content-Length: hidden", "only the worker sets webhook-*"],
  ["HOST: hidden", "only the worker sets webhook-*"],
  ["Transfer-Encoding: hidden", "control a connection"],
  ["Connection: hidden", "control a connection"],
  ["Proxy-Authorization: hidden", "control a connection"],
  ["X-FIRST: hidden", "an earlier line"],
  ["Authorization: hidden", "in --url"],
])("refuses %j by its line, and quotes none of it", (line, reason) => {
  const parse = () => parseHeaderFile(`X-First: 1\r\n\r\n${line}`, true);
  expect(parse).toThrow("in line 3: ");
  expect(parse).toThrow(reason);
  expect(parse).not.toThrow(/hidden/i);
});

it("refuses a file without a header, and one that no server would take", () => {
  expect(() => parseHeaderFile("# nothing\n \n", false)).toThrow("has no header");
  expect(() => parseHeaderFile(`a: ${"b".repeat(40_000)}`, false)).toThrow("larger than 32 KiB");
});
