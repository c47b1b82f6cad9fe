import { CodedError, SUBCODE } from "@stratalog/base";
import { idWindowMsOf, keyIndexState, type TopicImage } from "@stratalog/metadata";

/** Why a topic cannot answer by key now; undefined when it can. */
export function refuseKeys(topic: TopicImage): CodedError | undefined {
  const { name } = topic;
  const state = keyIndexState(topic);
  if (state === "ready") return undefined;
  if (state !== "building") return missing(name, "has no key index: set index.keys=true on it");
  const message = `the key index of topic ${name} is being built; retry later`;
  return new CodedError("INDEX_NOT_READY", message, { details: { topic: name } });
}

/** Why a topic takes no message ids; undefined when it does. */
export function refuseIds({ name, config }: TopicImage): CodedError | undefined {
  if (idWindowMsOf(config) > 0) return undefined;
  return missing(name, "does not remember message ids: set message.id.window.ms on it");
}

function missing(topic: string, advice: string): CodedError {
  return new CodedError("INVALID_REQUEST", `topic ${topic} ${advice}`, {
    details: { topic, subcode: SUBCODE.settingMissing },
  });
}
