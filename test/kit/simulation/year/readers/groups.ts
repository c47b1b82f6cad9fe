import type { Stratalog } from "@stratalog/client";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import { TENANT_PREFIX } from "../versions.ts";
import { applied, type Reader, SERDES } from "./reader.ts";

type Membership = typeof SERDES & { group: string; topics: string[]; topicPrefixes: string[] };
type Handler = (record: { topic: string; key: string | null; value: number | null }) => void;

/** The ways to read in a group. */
const PROGRAMS = {
  async loop(log: Stratalog, membership: Membership, handle: Handler): Promise<void> {
    for await (const record of log.consumer(membership)) handle(record);
  },
  async run(log: Stratalog, membership: Membership, handler: Handler): Promise<void> {
    await log.consumer(membership).run({ handler });
  },
  async manual(log: Stratalog, membership: Membership, handle: Handler): Promise<void> {
    const consumer = log.consumer({ ...membership, commit: "manual" });
    for await (const record of consumer) {
      handle(record);
      await consumer.commit(record);
    }
  },
};

/** A group that copies its topics, and those of all tenants, into a database. */
export function groupReader(scene: Scene, group: keyof typeof PROGRAMS, inputs: string[]): Reader {
  const obligation = new Obligation(scene, "begins with what is left");
  const tables = new Map<string, Map<string | null, readonly number[]>>();
  const handle: Handler = ({ topic, key, value }) => {
    const table = tables.getOrInsertComputed(topic, () => new Map());
    // A group may repeat records, and may get those of a topic that has grown out of order.
    const serials = new Set(applied(table.get(key), value));
    table.set(
      key,
      [...serials].toSorted((a, b) => a - b),
    );
  };
  return {
    name: `the group ${group}`,
    start(log, { furtherTopics }) {
      const topics = [...inputs, ...furtherTopics];
      const membership = { ...SERDES, group, topics, topicPrefixes: [TENANT_PREFIX] };
      const read = (): string[] => [
        ...topics,
        ...scene.topics.keys().filter((name) => name.startsWith(TENANT_PREFIX)),
      ];
      return {
        ended: PROGRAMS[group](log, membership, handle),
        problems: () => obligation.problems(read(), (key, topic) => tables.get(topic)?.get(key)),
        fulfil: () => obligation.fulfil(read()),
      };
    },
    async recover(error) {
      const { topic } = await obligation.explain(error);
      tables.delete(topic);
      await scene.log.admin().resetOffsets(group, { to: "earliest", topics: [topic] });
      obligation.excuse(topic);
    },
  };
}
