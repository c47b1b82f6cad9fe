import { protectionRefusal, refusalError } from "@stratalog/base";
import { isProtected, topicByName } from "@stratalog/metadata";
import type { Call } from "../call.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";

const CONTROLLER_WAIT_MS = 1_000;

export interface ProtectionSources {
  readonly metadata: Pick<ClusterMetadata, "image">;
  readonly controller: Controller;
}

/**
 * Rejects if a topic is protected. It guards the deletions that the controller does not carry out.
 * The protection may have changed a moment ago, so the controller is asked. If that does not
 * answer, this broker's copy decides, because a full disk must be freed without a controller too.
 */
export async function checkUnprotected(
  { metadata, controller }: ProtectionSources,
  name: string,
  consequence: string,
  call: Pick<Call, "timeoutMs">,
): Promise<void> {
  const timeoutMs = Math.min(CONTROLLER_WAIT_MS, Math.ceil(call.timeoutMs / 4));
  const topic = await controller
    .submit({ type: "alter-topic-config", name, set: {}, reset: [] }, { timeoutMs })
    .catch(() => topicByName(metadata.image, name));
  if (isProtected(topic?.config ?? {})) throw refusalError(protectionRefusal(name, consequence));
}
