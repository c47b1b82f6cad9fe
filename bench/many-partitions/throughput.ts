import { connect } from "@stratalog/client";
import type { ProcessCluster } from "../../test/integration/process-cluster.ts";
import { produceLoad } from "../canonical/produce-load.ts";
import type { Figure } from "../report/figure.ts";
import { costOf } from "./cost.ts";

const FEW_PARTITIONS = 12;
const VALUE_BYTES = 1_024;
const TARGET_PERCENT = 80;

/** The canonical produce load, on 12 partitions and on many in turn. A first round warms up. */
export async function* throughputFigures(
  cluster: ProcessCluster,
  options: { readonly partitions: number; readonly rounds: number; readonly megabytes: number },
): AsyncIterable<Figure> {
  await using client = connect({ brokers: cluster.addresses });
  const few = { topic: "few", partitions: FEW_PARTITIONS, rates: [] as number[] };
  const many = { topic: "many", partitions: options.partitions, rates: [] as number[] };
  for (const { topic, partitions } of [few, many]) {
    await client.admin().createTopic({ name: topic, partitions });
  }
  const load = { valueBytes: VALUE_BYTES, totalBytes: options.megabytes * 1e6 };
  for (let round = 0; round <= options.rounds; round++) {
    for (const { topic, rates } of [few, many]) {
      const { seconds } = await costOf(cluster, () => produceLoad(client, { ...load, topic }));
      if (round > 0) rates.push(load.totalBytes / VALUE_BYTES / seconds);
    }
  }
  for (const { partitions, rates: values } of [few, many]) {
    yield { name: `produce, ${partitions} partitions`, unit: "records/s", isRate: true, values };
  }
  const values = many.rates.map((rate, round) => (100 * rate) / (few.rates[round] ?? Number.NaN));
  yield { name: "produce, many of few", unit: "%", isRate: true, values, target: TARGET_PERCENT };
}
