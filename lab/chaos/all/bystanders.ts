import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { AcknowledgedLoad } from "../../../test/kit/loads/acknowledged-load.ts";
import type { Run } from "../run.ts";

const [TOPIC, CLIENT_COUNT] = ["bystanders", 5];

/**
 * Starts clients with default options that write and read at every broker. Behind one address, some
 * of their streams enter at whichever broker fails. The result waits until all streams work.
 */
export async function startBystanders(run: Run): Promise<() => Promise<void>> {
  await run.client.admin().createTopic({ name: TOPIC, partitions: 3, ifNotExists: true });
  const assign = [0, 1, 2].map((partition) => ({ topic: TOPIC, partition, offset: 0 }));
  const clients = Array.from({ length: CLIENT_COUNT }, (_, at) => {
    const log = connect({ brokers: run.network.addresses.external, logger: silentLogger });
    const record = () => ({ key: String(at), value: String(performance.now()) });
    new AcknowledgedLoad(log, TOPIC, { partitionCount: 3, recordsPerSecond: 1, record });
    const sentMs = [0, 0, 0];
    void (async () => {
      for await (const read of log.consumer({ assign }))
        if (read.keyText() === String(at)) sentMs[read.partition] = Number(read.text());
    })();
    return sentMs;
  });
  return (sinceMs = performance.now()) =>
    run.until("each bystander reads its new records", () => Math.min(...clients.flat()) > sinceMs);
}
