import { execFileSync } from "node:child_process";
import process from "node:process";
import { expect, test } from "vitest";

const PROGRAM = `
  import { AsyncLocalStorage } from "node:async_hooks";
  import { isolateCalls } from ${JSON.stringify(new URL("../../dist/handlers/isolate-calls.js", import.meta.url))};
  const storage = new AsyncLocalStorage();
  const call = storage.run("start", () => isolateCalls((next) => {
    const found = storage.getStore();
    storage.enterWith(next);
    return found;
  }));
  storage.run("caller", () => console.log(call("first"), call("second"), storage.getStore()));
`;

test.for([{ flags: [] }, { flags: ["--no-async-context-frame"] }])(
  "enterWith stays in its call, with $flags",
  ({ flags }) => {
    const args = [...flags, "--input-type=module", "--eval", PROGRAM];
    expect(execFileSync(process.execPath, args, { encoding: "utf8" })).toBe("start start caller\n");
  },
);
