import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { WaitLog } from "../connection/wait-log.ts";
import { StateTable } from "./core/state-table.ts";
import { StatesMemory } from "./states-memory.ts";

it("says once that a load lasts, and nothing of one that has ended", async () => {
  const time = new ManualTime();
  const said: string[] = [];
  const logger = { warn: (_fields, text) => said.push(text) };
  const environment = { clock: time, timers: time, logger };
  const memory = new StatesMemory({ environment, waits: new WaitLog(environment) }, "totals");
  const { signal } = new AbortController();
  const load = (partition: number, until: Promise<void>) =>
    memory.load({ partition, signal }, new StateTable(), (into) => {
      into.load({ key: "ann", name: "n", state: "x".repeat(2 ** 20), use: undefined });
      return until;
    });
  await load(0, Promise.resolve());
  await time.advanceAsync(60_000);
  expect(said).toEqual([]);
  memory.forget(0);
  const { promise, resolve } = Promise.withResolvers<void>();
  const loads = [load(2, promise), load(1, promise)];
  await time.advanceAsync(60_000);
  resolve();
  await Promise.all(loads);
  expect(said).toEqual([
    "waiting: no handler runs until the states in topic totals (partitions 1, 2; 2 MiB so far) are loaded",
  ]);
});
