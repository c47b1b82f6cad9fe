import { refuse } from "@stratalog/base";
import type { TopicImage } from "../image.ts";
import { keyIndexState } from "../key-index-build.ts";
import {
  erasureMsOf,
  idWindowMsOf,
  type TopicConfigOverrides,
  wantsKeyIndex,
} from "../topic-config.ts";

const NAME = "erasure.ms";

/** Refuses settings with which a topic could not erase in time. */
export function refuseErasureConfig(config: TopicConfigOverrides) {
  const [withinMs, windowMs] = [erasureMsOf(config), idWindowMsOf(config)];
  if (withinMs === undefined) return undefined;
  if (!wantsKeyIndex(config)) {
    return refused("a topic with erasure needs a key index: set index.keys=true", "index.keys");
  }
  if (withinMs >= 2 * windowMs) return undefined;
  return refused(
    `erasure.ms (${withinMs}) must be at least twice message.id.window.ms (${windowMs}), because ` +
      "records in the deduplication window cannot be erased",
  );
}

/** Refuses to turn erasure or its index off, and to turn erasure on before the index is ready. */
export function refuseErasureChange(topic: TopicImage, config: TopicConfigOverrides) {
  const wantsErasure = erasureMsOf(config) !== undefined;
  if (erasureMsOf(topic.config) !== undefined) {
    if (wantsErasure && wantsKeyIndex(config)) return undefined;
    const name = wantsErasure ? "index.keys" : NAME;
    return refused(
      `topic ${topic.name} has erasure, so ${name} cannot be turned off: a replica that was down ` +
        "may still have records to erase",
      name,
    );
  }
  // A build that fails turns the index off again.
  if (!wantsErasure || keyIndexState(topic) === "ready") return undefined;
  return refused(
    `erasure needs a key index that is ready, and topic ${topic.name} has none yet: set ` +
      "index.keys=true first, wait until the index is built, and then set erasure.ms",
  );
}

function refused(message: string, name = NAME) {
  return refuse("INVALID_CONFIG", message, { name });
}
