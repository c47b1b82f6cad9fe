import { sleep } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it, vi } from "vitest";
import { GreetingWatch } from "./greeting-watch.ts";

function watched(probeMs: number | undefined) {
  const time = new ManualTime();
  const probe = vi.fn(() => sleep(time, probeMs ?? 5_000).then(() => probeMs !== undefined));
  const greetings = new GreetingWatch({ clock: time, timers: time });
  const dial = () => {
    const socket = { bytesRead: 0, destroyed: false, destroy: vi.fn() };
    void greetings.watch("balancer:9105", socket, probe);
    return socket;
  };
  return { time, probe, dial };
}

it.each([
  ["closes a new connection that a later one overtakes", 10, 0, 1],
  ["keeps a new connection to a broker that is silent on all", undefined, 0, 0],
  ["keeps a new connection on a slow line", 2_000, 9, 0],
])("%s", async (_, probeMs, bytesAfterTwoSeconds, closeCount) => {
  const { time, dial } = watched(probeMs);
  const socket = dial();
  time.after(2_000, () => (socket.bytesRead += bytesAfterTwoSeconds));
  await time.advanceAsync(10_000);
  expect(socket.destroy).toHaveBeenCalledTimes(closeCount);
});

it("closes a silent replacement without a probe, and probes again for a later socket", async () => {
  const { time, probe, dial } = watched(10);
  for (const probeCount of [1, 1, 2]) {
    const socket = dial();
    await time.advanceAsync(4_000);
    expect(socket.destroy).toHaveBeenCalledOnce();
    expect(probe).toHaveBeenCalledTimes(probeCount);
  }
});
