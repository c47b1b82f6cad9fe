import { type Refusal, refuse } from "./decision.ts";
import { SUBCODE } from "./error-subcodes.ts";

/** Refuses a call on a protected topic. The SDK does not retry its code. */
export function protectionRefusal(topic: string, consequence: string): Refusal {
  return refuse(
    "INVALID_REQUEST",
    `topic ${topic} has deletion protection, so ${consequence}. To remove the protection, first ` +
      `run \`strata topic alter ${topic} --set deletion.protection=false\``,
    { topic, subcode: SUBCODE.topicProtected },
  );
}
