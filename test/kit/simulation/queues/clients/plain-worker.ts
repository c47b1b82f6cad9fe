import type { Settlement } from "@stratalog/queues";
import { ANONYMOUS, type Services } from "@stratalog/services";
import type { ClientProcess } from "../../runner/client-process.ts";

/**
 * Takes and settles jobs once, with the calls that Kafka's port and plain gRPC make and the SDK
 * does not: a small limit of bytes, a lock that goes by the worker's name, and a late settlement.
 */
export async function takeOnce(process: ClientProcess, name: string): Promise<void> {
  const { dice } = process.world;
  const ask = <T>(call: (work: Services["work"]) => Promise<T>): Promise<T> =>
    process.askServices(name, { step: "plain call", work: ({ work }) => call(work) }, 4);
  const limits = { maxJobs: dice.pick([1, 3, 8]), maxBytes: dice.pick([100, 300, 10_000]) };
  const { worker, lock } = await ask(async (work) => {
    // A name must not cover the locks of an earlier call, whose answer was lost.
    const worker = `plain.${process.world.next()}`;
    const sources = [{ queue: work.resolve({ name }, ANONYMOUS), partitions: [0] }];
    const { signal } = new AbortController();
    const request = { sources, worker, ...limits, maxWaitMs: 900, signal };
    const { taken, failures } = await work.take(request, ANONYMOUS);
    if (failures[0] !== undefined) throw failures[0].error;
    return { worker, lock: taken[0] };
  });
  if (lock === undefined) return;
  const { queue, token, jobs } = lock;
  const holder = dice.oneIn(2) ? { worker } : { token };
  const settle = async (action: Settlement["action"]): Promise<void> => {
    await process.sleep(dice.pick([0, 300, 1_100]));
    const settlements = jobs.map(({ offset, count }) => ({ offset, count, holder, action }));
    await ask((work) => work.settle(queue, 0, settlements, ANONYMOUS));
  };
  if (dice.oneIn(2)) await settle("renew");
  const action = dice.pick(["done", "done", "retry", "release"]);
  if (action === "done" || dice.oneIn(2)) await settle(action);
  else await ask((work) => work.giveBack(queue, { worker, action }, ANONYMOUS));
}
