import { beforeEach, expect, it, vi } from "vitest";
import { loadMailbox, sendAllBack, sendOneBack } from "./dead-letters.ts";

const { inWorker, callInOrder, demandUnlocked } = vi.hoisted(() => ({
  inWorker: vi.fn(),
  callInOrder: vi.fn(),
  demandUnlocked: vi.fn(),
}));
vi.mock("../browser/worker-client.ts", () => ({ inWorker }));
vi.mock("./session.ts", () => ({ may: () => true }));
vi.mock("./groups.ts", () => ({ membersInTheWay: () => undefined }));
vi.mock("./offsets.ts", () => ({
  placesOf: () => [{ partition: 0 }],
  lookUpBounds: () => [() => 0, () => 2],
}));
vi.mock("./api.ts", () => ({
  CALLS_PER_REQUEST: 100,
  callInOrder,
  demandUnlocked,
  callApi: (method: string) =>
    method === "describeTopic"
      ? { topic: { keyIndex: "KEY_INDEX_STATE_READY" } }
      : { offsets: [{ topic: "a.dlq", partition: 0, offset: 1 }] },
}));

const record = { partition: 0, offset: 1, timestampMs: 0, key: null, value: null, headers: [] };
const firstChunk = async (stop = new AbortController()) =>
  await sendAllBack(await loadMailbox("a.dlq"), stop.signal).next();

beforeEach(() => void vi.resetAllMocks());

it("reads nothing while an earlier chunk runs", async () => {
  demandUnlocked.mockRejectedValue(new Error("still running"));
  await expect(firstChunk()).rejects.toThrow("still running");
  expect(inWorker).not.toHaveBeenCalled();
});

it("sends nothing after a stop during the read", async () => {
  const stop = new AbortController();
  inWorker.mockImplementation(() => {
    stop.abort();
    return [record];
  });
  await firstChunk(stop);
  expect(callInOrder).not.toHaveBeenCalled();
});

it("counts a record without an origin as skipped", async () => {
  inWorker.mockReturnValue([record]);
  expect((await firstChunk()).value).toEqual({ sentCount: 0, skippedCount: 1 });
});

it("refuses a letter behind the progress", async () => {
  await expect(sendOneBack("a.dlq", { ...record, offset: 0 })).rejects.toThrow("already sent back");
});

it("sends no letter back to a topic with a key index", async () => {
  const details = { topic: "a", partition: 0, offset: 0, attempts: 1, "failed.at": 0 };
  const headers = Object.entries(details).map(([name, value]) => ({
    key: `dlq.${name}`,
    value: Buffer.from(String(value)),
  }));
  inWorker.mockReturnValue([{ ...record, headers }]);
  await expect(firstChunk()).rejects.toThrow("a has a key index");
  await expect(sendOneBack("a.dlq", { ...record, headers })).rejects.toThrow("a has a key index");
  expect(callInOrder).not.toHaveBeenCalled();
});
