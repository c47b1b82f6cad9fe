import type { Workload } from "../../runner/simulation.ts";

/** Some syncs must outlast the trips to a follower and a client, or an early answer would not show. */
const SYNC_MS = [0.2, 1, 3, 12];
const TRANSFER_MS = [0.05, 0.3, 2];
/** Longer than a producer waits before a retry. */
const STALL_MS = 300;
const ARRIVAL_MS = 3;

/**
 * Every read, write and sync takes time. With `hasStalls`, all syncs sometimes stall while a
 * producer loses its stream, so that its retry meets the first attempt.
 */
export function diskTime(hasStalls: boolean): Workload {
  return {
    open: ({ world, network }) => {
      const { cluster, coverage, dice, kernel } = world;
      const { onLaunch } = cluster;
      let stalledUntilMs = -Infinity;
      cluster.onLaunch = (machine, disk) => {
        onLaunch?.(machine, disk);
        const { fileSystem, keyValue } = disk;
        const after = (delayMs: number) =>
          new Promise<void>((resolve) => machine.node.schedule(delayMs, resolve));
        const sync = () => after(Math.max(0, stalledUntilMs - world.nowMs) + dice.pick(SYNC_MS));
        const [fault, write] = [fileSystem.observer, keyValue.write.bind(keyValue)];
        fileSystem.observer = (call) => {
          const [{ operation, path }, delay] = [call, fault?.(call)];
          if (operation === "read" && path.endsWith(".seg")) coverage.add("read of a segment");
          if (operation === "dataSync" || operation === "syncDirectory") return delay ?? sync();
          if (operation !== "read" && operation !== "write") return delay;
          return delay ?? after(dice.pick(TRANSFER_MS));
        };
        keyValue.write = async (changes, options) => {
          await write(changes, { sync: false });
          if (options.sync) await sync().then(() => write([], options));
        };
      };
      world.onStep(({ name, brokers }) => {
        const isDue = hasStalls && world.isStormy && world.nowMs > stalledUntilMs + 4 * STALL_MS;
        if (name !== "batch" || !isDue || !dice.oneIn(20)) return;
        cluster.note("all disks stall");
        stalledUntilMs = world.nowMs + STALL_MS;
        for (const id of brokers) kernel.schedule(ARRIVAL_MS, () => network.breakStreams(id));
      });
      return {};
    },
  };
}
