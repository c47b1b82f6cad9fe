import type { BareCluster } from "../bare-path/bare-cluster.ts";
import { openLoopTimes } from "../canonical/open-loop.ts";
import type { LoadClient } from "../kafka/load-client.ts";
import { quietMachine, type Target } from "../kafka/target.ts";
import { latencyFigures, type Measured, measureLatency, measureRates } from "../kafka/workload.ts";
import { bareReplayRate } from "./bare-replay.ts";

/** One column of the table. */
export interface Side {
  readonly name: string;
  rates(): Promise<Measured>;
  /** The first half of the records does not count. */
  latency(recordCount: number): Promise<Measured>;
}

/** The volumes of the canonical workload. */
const LARGE = { valueBytes: 1_024, recordCount: 390_000 };
const SMALL = { valueBytes: 100, recordCount: 1_500_000 };
/** A record's key and framing in a batch. */
const RECORD_OVERHEAD_BYTES = 24;
const REPLAY_COUNT = 1;

export function clusterSide(client: LoadClient, target: Target): Side {
  return {
    name: target.name,
    rates: async () => ({
      ...(await measureRates(client, target, LARGE, REPLAY_COUNT)),
      ...(await measureRates(client, target, SMALL, REPLAY_COUNT)),
    }),
    latency: (recordCount) => measureLatency(client, target, { ...LARGE, recordCount }),
  };
}

/** The bare path knows no records: its rates are those of as many bytes. */
export function bareSide(name: string, cluster: BareCluster): Side {
  return {
    name,
    async rates() {
      await quietMachine();
      const totalBytes = LARGE.valueBytes * LARGE.recordCount;
      const startMs = performance.now();
      await cluster.stream(totalBytes);
      const produced = (totalBytes * 1000) / (performance.now() - startMs);
      const replayed = await bareReplayRate();
      const measured: Measured = {};
      for (const { valueBytes } of [LARGE, SMALL]) {
        const recordBytes = valueBytes + RECORD_OVERHEAD_BYTES;
        measured[`produce ${valueBytes} B, records/s`] = produced / recordBytes;
        measured[`replay ${valueBytes} B, records/s`] = replayed / recordBytes;
      }
      return measured;
    },
    async latency(count) {
      await quietMachine();
      const payload = new Uint8Array(LARGE.valueBytes);
      return latencyFigures(
        await openLoopTimes({ count, perSecond: 1_000 }, () => cluster.write(payload)),
      );
    },
  };
}
