import type { Admin } from "@stratalog/client";
import { optionalAnswer } from "../cluster/optional-answer.ts";
import { formatSpan } from "../output/figures.ts";

/** What becomes of the objects of a topic that is deleted now; undefined when it has no archive. */
export async function deletionNotice(
  admin: Admin,
  topic: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { value: described } = await optionalAnswer(
    (call) => admin.describeTopic(topic, call),
    signal,
  );
  const enable = described?.config.find(({ name }) => name === "remote.storage.enable");
  if (enable?.value.trim().toLowerCase() !== "true") return undefined;
  // Who may delete a topic need not have the right to see the cluster.
  const { value } = await optionalAnswer(
    (call) => admin.describeArchive({ ...call, topic }),
    signal,
  );
  const delayMs = value?.brokers.find(({ url }) => url !== undefined)?.deleteDelayMs;
  const time =
    delayMs === undefined
      ? "the brokers' remote.delete.delay.ms"
      : `${formatSpan(delayMs)} (remote.delete.delay.ms)`;
  return `its objects stay in the archive for ${time}, and are then deleted. Until then, \`strata topic restore --group '*'\` brings it back`;
}
