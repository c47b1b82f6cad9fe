import { json, string } from "@stratalog/client";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import { RESULTS } from "../versions.ts";
import { applied, type Reader, SERDES } from "./reader.ts";

const STATE = json<readonly number[]>();

/** A transform whose states list the records of each key. */
export function transformReader(scene: Scene, topic: string): Reader {
  const obligation = new Obligation(scene);
  let rebuildCount = 0;
  const storedStates = async (name: string) => {
    const states = new Map<string | null, readonly number[]>();
    const replay = scene.log.replay({ topic: name, key: string, value: STATE });
    for await (const { key, value } of replay) states.set(key, value ?? []);
    return (key: string) => states.get(JSON.stringify([key, "serials"]));
  };
  return {
    name: "the transform",
    start(log) {
      const group = `transform-${rebuildCount}`;
      const states = { topic: `${group}-states`, value: STATE };
      const from = rebuildCount > 0 && ({ from: "earliest" } as const);
      const consumer = log.consumer({ ...SERDES, group, topics: [topic], ...from });
      return {
        ended: consumer.transform({
          states,
          handler: ({ key, value }, context) => {
            context.states.set("serials", applied(context.states.get("serials"), value));
            return { topic: RESULTS, key, value };
          },
        }),
        problems: async () => obligation.problems([topic], await storedStates(states.topic)),
        fulfil: () => obligation.fulfil([topic]),
      };
    },
    async recover(error) {
      await obligation.explain(error);
      rebuildCount++;
      obligation.excuse(topic);
    },
  };
}
