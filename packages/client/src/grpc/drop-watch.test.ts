import { sleep } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it, vi } from "vitest";
import { DropWatch } from "./drop-watch.ts";

const MIB = 1024 * 1024;

/** A connection whose pings, and the probes of whose broker, take these times. Default: forever. */
function watched({ pingMs, probeMs }: { pingMs?: number; probeMs?: number }) {
  const time = new ManualTime();
  const socket = { bytesRead: 0, bytesWritten: 0, destroy: vi.fn() };
  const ping = vi.fn((onAnswer) => {
    if (pingMs === undefined) return true;
    time.after(pingMs, () => {
      socket.bytesRead += 17;
      onAnswer(null);
    });
    return true;
  });
  const probe = () => sleep(time, probeMs ?? 5_000).then(() => probeMs !== undefined);
  const session = { destroyed: false, ping };
  const watch = new DropWatch({ session, socket, probe }, { clock: time, timers: time });
  const send = (sizeBytes: number) => {
    watch.noteSend(sizeBytes);
    socket.bytesWritten += sizeBytes;
  };
  return { time, socket, ping, watch, send };
}

it.each([100, MIB])("closes a dropped connection 3 seconds after %i bytes", async (sizeBytes) => {
  const { time, socket, send } = watched({ probeMs: 10 });
  send(sizeBytes);
  await time.advanceAsync(3_000);
  expect(socket.destroy).toHaveBeenCalledOnce();
});

it("does not take bytes that arrived during a freeze for a response", async () => {
  const { time, socket, send } = watched({ probeMs: 10 });
  send(100);
  socket.bytesRead += 17;
  await time.advanceAsync(4_000);
  expect(socket.destroy).toHaveBeenCalledOnce();
});

it.each([
  ["a broker that stalls", { pingMs: 15_000 }, 1],
  ["a long round trip", { pingMs: 6_000, probeMs: 2_000 }, 1],
  ["a ping behind much data", { pingMs: 15_000, probeMs: 10 }, 1_000],
])("keeps the connection with %s, and then rests", async (_, times, count) => {
  const { time, socket, send } = watched(times);
  for (let n = 0; n < count; n++) send(1_000);
  await time.advanceAsync(30_000);
  expect(socket.destroy).not.toHaveBeenCalled();
  expect(time.pendingCount).toBe(0);
});

it("sends no ping after a call that was answered", async () => {
  const { time, ping, watch } = watched({});
  watch.noteArrived(watch.noteSend());
  await time.advanceAsync(5_000);
  expect(ping).not.toHaveBeenCalled();
});
