import { refuse } from "@stratalog/base";
import { LEVEL } from "../feature-level.ts";
import type { TopicImage } from "../image.ts";
import { keyIndexState } from "../key-index-build.ts";
import {
  erasesInWindow,
  erasureMsOf,
  idWindowMsOf,
  type TopicConfigOverrides,
  wantsKeyIndex,
} from "../topic-config.ts";

const NAME = "erasure.ms";

/** Refuses erasure without the index that finds its marks. */
export function refuseErasureConfig(config: TopicConfigOverrides) {
  if (erasureMsOf(config) === undefined || wantsKeyIndex(config)) return undefined;
  return refused("a topic with erasure needs a key index: set index.keys=true", "index.keys");
}

/** Brokers of 0.10.0 wait for the deduplication window, and would miss a deadline that is too short. */
export function refuseEarlyErasure(featureLevel: number, config: TopicConfigOverrides) {
  if (!erasesInWindow(config) || featureLevel >= LEVEL.erasureInWindow) return undefined;
  return refused(
    `erasure.ms must be at least twice message.id.window.ms (${idWindowMsOf(config)}) until the ` +
      `cluster has reached feature level ${LEVEL.erasureInWindow}: finish its upgrade first`,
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
