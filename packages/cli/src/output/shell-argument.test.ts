import { win32 } from "node:path";
import { expect, it } from "vitest";
import { shellArgument } from "./shell-argument.ts";

it.each([
  ["linux", ".stratalog/broker-1.yaml", ".stratalog/broker-1.yaml"],
  ["darwin", "/my projekté/it's", "'/my projekté/it'\\''s'"],
  ["win32", win32.join(".stratalog", "broker-1.yaml"), ".stratalog\\broker-1.yaml"],
  ["win32", win32.join("C:", "my projekté", "it's"), `"C:\\my projekté\\it's"`],
] as const)("on %s, %s is typed as %s", (platform, word, typed) => {
  expect(shellArgument(word, platform)).toBe(typed);
});
