import type { OptionSetOf } from "../../core/options/option-check.ts";
import { flag, numberFrom, objectWith, orForms, aText } from "../../core/options/option-kind.ts";
import type { NewTopic } from "./admin-types.ts";

/** NaN is what `Number` makes of an environment variable that is not set. */
const COUNT = orForms(numberFrom(0), [Number.NaN, null]);

/** Options of `createTopic`, with the names that other clients use for them. */
export const NEW_TOPIC_OPTIONS: OptionSetOf<NewTopic> = {
  owner: "createTopic",
  code: "INVALID_REQUEST",
  rules: {
    name: { kind: aText, isRequired: true, otherWords: ["topic"] },
    // The broker checks the upper limit.
    partitions: { kind: COUNT, otherWords: ["numPartitions", "partitionCount"] },
    replicationFactor: { kind: COUNT, otherWords: ["replicas"] },
    config: { kind: objectWith("an object"), otherWords: ["configs", "configEntries", "settings"] },
    validateOnly: { kind: flag },
    ifNotExists: { kind: flag },
  },
  elsewhere: { topics: "call it once for each topic" },
};
