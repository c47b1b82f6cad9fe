import { fail } from "node:assert/strict";
import { CodedError, SUBCODE } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import type { Workload } from "../../runner/simulation.ts";
import { repeatCalls } from "../repeated-calls.ts";
import type { SharedTopic } from "../shared-topic.ts";

type Mistake = (admin: Admin, topic: string) => Promise<unknown>;

const AT_THE_CONTROLLER: Readonly<Record<string, Mistake>> = {
  "a deletion": (admin, topic) => admin.deleteTopic(topic),
  "a short retention": (admin, topic) => admin.alterConfig(topic, { set: { "retention.ms": "1" } }),
  "a size limit": (admin, topic) =>
    admin.alterConfig(topic, { set: { "retention.bytes": "1" }, deletionProtection: false }),
};
const ALL: typeof AT_THE_CONTROLLER = {
  ...AT_THE_CONTROLLER,
  "a deletion of records": (admin, topic) => admin.deleteRecords(topic, { before: "latest" }),
};

/** An operator tries to lose the records of protected topics. The ledger checks that they stay. */
export const mistakes: Workload<SharedTopic> = {
  canUse: (topic) => topic.protection !== "none",
  open: (simulation, topics) =>
    repeatCalls(simulation, "mistakes", (log, { world }) => async () => {
      const { name, protection, later } = world.dice.pick(topics);
      if (later.size > 0) return;
      if (protection === "later") await log.admin().alterConfig(name, { deletionProtection: true });
      // A leader that is cut off from the controller may not know of a late protection.
      const choices = protection === "later" ? AT_THE_CONTROLLER : ALL;
      const [what, mistake] = world.dice.pick(Object.entries(choices));
      try {
        await mistake(log.admin(), name);
      } catch (error) {
        if (CodedError.from(error).details["subcode"] !== SUBCODE.topicProtected) throw error;
        return world.coverage.add("refused deletion");
      }
      fail(`the protected topic ${name} has accepted ${what}`);
    }),
};
