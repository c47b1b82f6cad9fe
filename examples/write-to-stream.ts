// Copies a consumer's records into a Node.js stream, and commits only what the stream has written.
import type { Writable } from "node:stream";
import type { Consumer } from "@stratalog/client";

/** Writes one line for each record until the consumer closes. Rejects if a write fails. */
export async function writeLines(consumer: Consumer, sink: Writable): Promise<void> {
  sink.on("error", () => {}); // the callback of write gets the same error
  for await (const batch of consumer.batches({ max: 500 })) {
    const lines = [...batch].map((record) => `${record.text()}\n`).join("");
    await new Promise<void>((resolve, reject) => {
      sink.write(lines, (error) => (error ? reject(error) : resolve()));
    });
  }
}
