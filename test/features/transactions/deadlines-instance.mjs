// One instance of a service that reports the last heartbeat of each device that has gone silent.
import process from "node:process";
import { connect, json, string } from "@stratalog/client";

const [brokers] = process.argv.slice(2);
const log = connect({ brokers: brokers.split(","), requestTimeoutMs: 300_000 });
process.once("SIGTERM", () => void log.close());
const beats = log.consumer({ group: "watch", topics: ["heartbeats"], key: string, value: json() });
await beats.transform({
  states: { topic: "devices" },
  handler: ({ value }, { states }) => {
    states.set("last", value, { expiresInMs: value.silenceMs });
  },
  onExpiry: ({ key, state }) => ({ topic: "offline-devices", key, value: state }),
});
