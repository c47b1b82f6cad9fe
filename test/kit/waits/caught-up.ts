import type { BrokerProcess } from "../clusters/broker-process.ts";
import { eventually } from "./eventually.ts";

const POLL_MS = 50;

/** One figure of a broker's metrics page; undefined when it does not answer. */
export async function figureOf(broker: BrokerProcess, name: string): Promise<number | undefined> {
  const page = await broker.get("/metrics");
  const line = new RegExp(`^stratalog_${name} (\\S+)$`, "m").exec(page?.body ?? "");
  return line?.[1] === undefined ? undefined : Number(line[1]);
}

/** Waits until a broker has everything that the others had committed at this moment. */
export async function caughtUp(
  broker: BrokerProcess,
  others: readonly BrokerProcess[],
): Promise<void> {
  const marks = await Promise.all(others.map((other) => figureOf(other, "high_watermark_sum")));
  const target = Math.max(...marks.map((mark) => mark ?? 0));
  await eventually(
    `broker ${broker.plan.id} catches up`,
    async () => ((await figureOf(broker, "high_watermark_sum")) ?? 0) >= target,
    { pollMs: POLL_MS },
  );
}
