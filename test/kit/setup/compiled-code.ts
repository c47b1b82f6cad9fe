// Vitest runs this before each test file that takes the bundle. V8 compiles a function at its first
// call, so the bundle's compiled code is saved after a file that has run a broker, as most do.
import { subscribe } from "node:diagnostics_channel";
import { createRequire } from "node:module";
import { afterAll } from "vitest";
import { BROKER_STARTS } from "../clusters/broker-logs.ts";

const bundle: { keepCompiledCode(): void } = createRequire(import.meta.url)(
  "./bundled-packages.cjs",
);
let hasRunBroker = false;

subscribe(BROKER_STARTS, () => void (hasRunBroker = true));
afterAll(() => {
  if (hasRunBroker) bundle.keepCompiledCode();
});
