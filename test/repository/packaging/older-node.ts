// What the entries of the shipped packages must say on an older Node.
import { expect } from "vitest";

/** Prints the error of each entry. */
const ENTRIES = `
const entries = [
  () => require("@stratalog/client").connect({ brokers: ["127.0.0.1:1"] }),
  () => require("@stratalog/testing").startTestCluster(),
  () => require("@stratalog/client/fetch").connect({ url: "http://127.0.0.1:1" }),
];
Promise.allSettled(entries.map(async (entry) => entry())).then((results) => {
  for (const { reason } of results) console.log(reason?.code + ": " + reason?.message);
  process.exit();
});`;

type RunNode = (...args: string[]) => { status: number | null; stdout: string; stderr: string };

/**
 * `run` starts Node of this version in a project that has the packages. `scripts` is the folder of
 * a clone's scripts.
 */
export function expectRefusals(run: RunNode, version: string, scripts: string): void {
  const needs = `needs Node 26 or newer; this is ${version}\n`;
  expect(run("-e", ENTRIES)).toMatchObject({
    stderr: "",
    stdout:
      `INVALID_CONFIG: Stratalog ${needs}`.repeat(2) +
      "INVALID_CONFIG: Stratalog needs Node 26 or newer, or another runtime that has Uint8Array.fromBase64\n",
  });
  expect(run("node_modules/@stratalog/cli/bin/strata.js", "broker", "--help")).toMatchObject({
    status: 1,
    stderr: `strata ${needs}`,
  });
  expect(run(`${scripts}/setup.mjs`)).toMatchObject({
    status: 1,
    stderr: `setup: Stratalog ${needs}`,
  });
  expect(run(`${scripts}/test.mjs`, "test/smoke")).toMatchObject({
    status: 1,
    stdout: expect.stringContaining(needs),
  });
}
