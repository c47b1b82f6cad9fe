import { MemoryDatabase } from "../../../loads/memory-database.ts";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import { applied, type Reader, SERDES } from "./reader.ts";

/** A record that was applied. */
interface Row {
  readonly topic: string;
  readonly key: string | null;
  readonly value: number | null;
}

/** A projection that adds a row to a database for each record. */
export function projectionReader(scene: Scene, inputs: readonly string[]): Reader {
  const obligation = new Obligation(scene);
  const database = new MemoryDatabase<Row>();
  let from: { readonly from: "earliest" } | undefined;
  const stateOf = (key: string, topic: string): readonly number[] =>
    database.rows
      .filter((row) => row.key === key && row.topic === topic)
      .reduce((state: readonly number[], { value }) => applied(state, value), [])
      // The partitions of a topic that has grown have no common order.
      .toSorted((a, b) => a - b);
  const skipDeleted = (topic: string): void => {
    for (const record of scene.topic(topic).sent.filter((each) => scene.isDeleted(each))) {
      const name = `${topic}/${record.partition}`;
      const stored = Number(database.partitions.get(name)?.offset ?? 0);
      database.setOffset(name, Math.max(stored, record.offset + 1));
    }
    obligation.excuse(topic);
  };
  return {
    name: "the projection",
    start(log, { furtherTopics }) {
      const topics = [...inputs, ...furtherTopics];
      const projecting = log.project({
        ...SERDES,
        ...from,
        group: "projection",
        topics,
        store: database,
        apply: (records, rows) => {
          for (const { topic, key, value } of records) rows.push({ topic, key, value });
        },
      });
      return {
        ended: projecting.then(({ finished }) => finished),
        problems: () => obligation.problems(topics, stateOf),
        fulfil: () => obligation.fulfil(topics),
      };
    },
    async recover(error) {
      const { topic, loss } = await obligation.explain(error);
      if (loss === "deleted record") return skipDeleted(topic);
      database.partitions = new Map();
      from = { from: "earliest" };
      for (const name of scene.topics.keys()) obligation.excuse(name);
    },
  };
}
