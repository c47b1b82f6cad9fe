import { connect } from "@stratalog/client";

const log = connect({ brokers: ["127.0.0.1:9105", "127.0.0.1:9115", "127.0.0.1:9125"] });
await log.admin().createTopic({ name: "payments", partitions: 6, ifNotExists: true });

// The key's hash chooses the partition, so the records of one key stay in order.
await log.producer().send({ topic: "payments", key: "p-1", value: { amount: 12 } });

// The members of a group share the partitions, and go on from the group's committed offsets.
const consumer = log.consumer({ group: "accounting", topics: ["payments"] });
for await (const record of consumer) {
  console.log(record.offset, record.keyText(), record.json()); // 0n p-1 { amount: 12 }
  await consumer.commit();
  break; // a service would stay in the loop
}
await log.close();
