// The SDK's pipeline, with the arguments of those in test/kafka/clients.
import process from "node:process";
import { connect } from "@stratalog/client";

const [brokers, input, output, group, name] = process.argv.slice(2);
const log = connect({ brokers: brokers.split(",") });
const consumer = log.consumer({ group, topics: [input], fromBeginning: true, instanceId: name });
await consumer.transform({
  concurrency: 50,
  orderBy: "key",
  producer: { transactionalId: name },
  handler: async (record) => {
    // Handlers end out of order.
    await new Promise((resolve) => setTimeout(resolve, Math.random() * 10));
    return { topic: output, partition: record.partition, value: `${record.text()}|copied` };
  },
});
