// One instance of a service that adds amounts up by key, and sends one alert at a limit.
import process from "node:process";
import { connect, json, string } from "@stratalog/client";

const [brokers, name] = process.argv.slice(2);
const log = connect({ brokers: brokers.split(","), requestTimeoutMs: 300_000 });
process.once("SIGTERM", () => void log.close());
const member = { group: name, topics: ["usage"], sessionTimeoutMs: 6_000 };
await log.consumer({ ...member, key: string, value: json() }).transform({
  states: { topic: `${name}-totals` },
  handler: ({ key, value }, { states }) => {
    const before = states.get("cents") ?? 0;
    states.set("cents", before + value);
    return before < 100 && before + value >= 100 ? { topic: `${name}-alerts`, key, value } : [];
  },
});
