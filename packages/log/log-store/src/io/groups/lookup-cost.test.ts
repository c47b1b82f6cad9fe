import { afterEach, expect, it, vi } from "vitest";
import { EventLog } from "../../testing/event-log.ts";

const ENTITY_COUNT = 40;
const EVENT_COUNT = 10;

afterEach(() => {
  vi.restoreAllMocks();
});

/** Reads many entities at once, whose events are spread evenly over a log that is on the disk. */
async function costOfEntities(batchCount: number, form: string) {
  const replica = await EventLog.open({}, batchCount);
  if (form === "compressed") await replica.compress();
  const { log, fixture } = replica;
  const distance = Math.floor(log.nextOffset / EVENT_COUNT);
  const readEntity = async (entity: number) => {
    const offsets = Array.from({ length: EVENT_COUNT }, (_, at) => entity + at * distance);
    const inflate = (batch: Uint8Array) => Promise.resolve(batch);
    const { records } = await log.readRecords({ offsets, maxBytes: Infinity, inflate });
    expect(records.map(({ offset }) => offset)).toEqual(offsets);
  };
  const readAll = () =>
    Promise.all(Array.from({ length: ENTITY_COUNT }, (_, at) => readEntity(at)));
  // The first round loads the indexes, and fills the pool of buffers.
  await readAll();
  let readCount = 0;
  fixture.fileSystem.observer = ({ operation }) => {
    if (operation === "read") readCount++;
  };
  const allocate = vi.spyOn(Buffer, "allocUnsafeSlow");
  await readAll();
  const bufferCount = allocate.mock.calls.length;
  allocate.mockRestore();
  return { readCount, bufferCount };
}

it.each([
  [600, "plain"],
  [6_000, "plain"],
  [6_000, "compressed"],
])(
  "an event among %i %s batches takes about one read, and no new buffer",
  async (batchCount, form) => {
    const { readCount, bufferCount } = await costOfEntities(batchCount, form);
    expect(readCount).toBeLessThan(1.2 * ENTITY_COUNT * EVENT_COUNT);
    expect(bufferCount).toBeLessThan(ENTITY_COUNT);
  },
);
