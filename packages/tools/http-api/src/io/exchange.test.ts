import { EventEmitter } from "node:events";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Exchange } from "./exchange.ts";
import { MemoryBudget } from "./memory-budget.ts";

it("keeps no chunk of a body, because a caller can send millions of one byte each", async () => {
  const timers = new ManualTime();
  const request = new EventEmitter();
  const exchange = new Exchange(request, {}, { timers, expectsContinue: false });
  const reading = exchange.readBody(new MemoryBudget(2 ** 20, timers).lease("write"));
  const chunk = new Uint8Array(1);
  for (const byte of [1, 2, 3]) request.emit("data", chunk.fill(byte));
  request.emit("end");
  expect([...(await reading)]).toEqual([1, 2, 3]);
});
