import type { SlowClock } from "@stratalog/archive";
import { decodeJson, encodeJson, type KeyValueStore, shape } from "@stratalog/base";

export const SAVED_CLOCK_KEY = "clock-history";

const ms = shape.integer(Number.MIN_SAFE_INTEGER);
const pastClocks = shape.list(shape.object({ wallMs: ms, agoMs: ms, spreadMs: ms }));
const reportFields = { wallMs: ms, own: pastClocks };

/** The part of its clock's history that a broker tells the others. */
export const clockReportShape = shape.object(reportFields);

/** The history that a broker's clock hands on to the next run. */
export const savedClockShape = shape.object({
  ...reportFields,
  peers: pastClocks,
  uptime: pastClocks,
});

/**
 * Makes the clocks of a former cluster this directory's own: the `archived` ones, and those that
 * its broker has heard of. A broker reports only its own clocks, and those who join must learn of
 * the lost brokers' too. It is safe to repeat.
 */
export async function inheritClocks(
  store: KeyValueStore,
  archived: readonly SlowClock[],
  nowMs: number,
): Promise<void> {
  const bytes = await store.get(SAVED_CLOCK_KEY);
  const saved = bytes && decodeJson(bytes, savedClockShape);
  const { wallMs, own, peers, uptime } =
    saved?.ok === true ? saved.value : { wallMs: nowMs, own: [], peers: [], uptime: [] };
  const inherited = archived.map(({ behindMs, spreadMs, untilMs }) => ({
    wallMs: wallMs - behindMs,
    agoMs: wallMs - untilMs,
    spreadMs,
  }));
  const value = encodeJson({ wallMs, own: [...own, ...peers, ...inherited], peers: [], uptime });
  await store.write([{ type: "put", key: SAVED_CLOCK_KEY, value }], { sync: true });
}
