import { connect } from "@stratalog/client";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { produceLoad } from "../canonical/produce-load.ts";
import { quietMachine } from "../sides/quiet-machine.ts";
import type { Figure } from "../report/figure.ts";
import { secondsOf } from "./cost.ts";

const FEW_PARTITIONS = 12;
const VALUE_BYTES = 1_024;

/** The canonical produce load, on 12 partitions and on many in turn. A first round warms up. */
export async function* throughputFigures(
  cluster: ProcessCluster,
  options: { readonly partitions: number; readonly rounds: number; readonly megabytes: number },
): AsyncIterable<Figure> {
  const { partitions } = options;
  const totalBytes = options.megabytes * 1e6;
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: "few", partitions: FEW_PARTITIONS });
  await client.admin().createTopic({ name: "many", partitions });
  const produce = async (to: { topic: string; partitionsInTurn?: number }): Promise<number> => {
    const load = { ...to, valueBytes: VALUE_BYTES, totalBytes };
    return totalBytes / (await secondsOf(() => produceLoad(client, load)));
  };
  const few = side("few, by key", () => produce({ topic: "few" }));
  const others = [
    side("many, in full batches", () => produce({ topic: "many", partitionsInTurn: partitions })),
    side("many, by key", () => produce({ topic: "many" })),
  ];
  for (const { measure } of [few, ...others]) await measure();
  for (let round = 0; round < options.rounds; round++) {
    for (const { measure, rates } of [few, ...others]) {
      await quietMachine();
      rates.push((await measure()) / VALUE_BYTES);
    }
  }
  yield { name: few.name, unit: "records/s", values: few.rates };
  for (const { name, rates } of others) {
    const values = rates.map((rate, round) => (100 * rate) / (few.rates[round] ?? Number.NaN));
    yield { name, unit: "% of few", values };
  }
}

/** `measure` gives bytes per second. */
function side(name: string, measure: () => Promise<number>) {
  return { name, measure, rates: [] as number[] };
}
