import { CodedError, SUBCODE } from "@stratalog/base";
import { must } from "@stratalog/simulator";
import { Obligation } from "../obligation.ts";
import type { Scene } from "../scene.ts";
import { applied, type Reader, SERDES } from "./reader.ts";

/** A copy of a topic, which is saved together with its cursor. */
interface Export {
  readonly cursor: string;
  readonly states: ReadonlyMap<string | null, readonly number[]>;
}

/** A following replay that resumes from a stored cursor. */
export function cursorReader(scene: Scene, topic: string): Reader {
  const obligation = new Obligation(scene);
  let saved: Export | undefined;
  return {
    name: "the replay",
    start(log) {
      const states = new Map(saved?.states);
      const from = saved && { from: { cursor: saved.cursor } };
      const replay = log.replay({ ...SERDES, topic, follow: true, ...from });
      const follow = async (): Promise<void> => {
        saved = { cursor: await replay.start(), states };
        for await (const { key, value } of replay) {
          states.set(key, applied(states.get(key), value));
          saved = { cursor: replay.cursor ?? "", states };
        }
      };
      return {
        ended: follow(),
        problems: () => obligation.problems([topic], (key) => states.get(key)),
        fulfil: () => obligation.fulfil([topic]),
      };
    },
    async recover(error) {
      await obligation.explain(error);
      const { details, message } = CodedError.from(error);
      must(details["subcode"] === SUBCODE.cursorExpired, `the subcode is wrong: ${message}`);
      saved = undefined;
      obligation.excuse(topic);
    },
  };
}
