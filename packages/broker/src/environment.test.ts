import { CodedError, silentLogger } from "@stratalog/base";
import { expect, it, onTestFinished, vi } from "vitest";
import { loadBrokerConfig } from "./config/load-broker-config.ts";
import { nodeEnvironment } from "./environment.ts";

it.each([
  ["DIRECTORY_UNUSABLE", 1],
  ["INVALID_CONFIG", 1],
  ["CLUSTER_ID_MISMATCH", 1],
  ["UNSUPPORTED_VERSION", 1],
  ["STORAGE_DAMAGED", 70],
  ["INTERNAL", 70],
] as const)("a fatal %s ends the process with %i", (code, exitCode) => {
  const exit = vi.spyOn(process, "exit").mockImplementation((given) => {
    throw new Error(`exit ${given}.`);
  });
  onTestFinished(() => exit.mockRestore());
  const config = loadBrokerConfig({ flags: ["node.id=1", "data.dir=unused"] });
  const environment = nodeEnvironment(config, { logger: silentLogger });
  const error = new CodedError(code, "what to do");
  expect(() => environment.onFatal("why", error)).toThrow(`exit ${exitCode}.`);
});
