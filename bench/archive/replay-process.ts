// Replays a topic, and reports the bytes of its values. Started by `fork` with the topic and the
// brokers. A reader collects its whole heap for every 64 MiB, and that of the benchmark is large.
import { once } from "node:events";
import process from "node:process";
import { connect } from "@stratalog/client";

const [topic = "", ...brokers] = process.argv.slice(2);
await using log = connect({ brokers });
process.send?.("loaded");
await once(process, "message");
let bytes = 0;
for await (const batch of log.replay({ topic }).batches()) {
  for (const record of batch) bytes += record.value?.length ?? 0;
}
process.send?.(bytes, () => process.disconnect?.());
