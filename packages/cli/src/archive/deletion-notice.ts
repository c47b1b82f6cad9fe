import type { Admin, ArchiveDescription } from "@stratalog/client";
import { LEVEL } from "@stratalog/metadata";
import { optionalAnswer } from "../cluster/optional-answer.ts";
import { formatSpan } from "../output/figures.ts";
import { holdLines } from "../transaction/hold-text.ts";

/** What becomes of the objects of a topic that is deleted now; no lines when it has no archive. */
export async function deletionNotice(
  admin: Admin,
  topic: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { value: described } = await optionalAnswer(
    (call) => admin.describeTopic(topic, call),
    signal,
  );
  const enable = described?.config.find(({ name }) => name === "remote.storage.enable");
  if (enable?.value.trim().toLowerCase() !== "true") return [];
  // Who may delete a topic need not have the right to see the cluster.
  const { value } = await optionalAnswer(
    (call) => admin.describeArchive({ ...call, topic }),
    signal,
  );
  const delayMs = value?.brokers.find(({ url }) => url !== undefined)?.deleteDelayMs;
  if (delayMs === 0) return ["its archive is deleted with it, because remote.delete.delay.ms is 0"];
  const time =
    delayMs === undefined
      ? "the brokers' remote.delete.delay.ms"
      : `${formatSpan(delayMs)} (remote.delete.delay.ms)`;
  const upgrade = await optionalAnswer((call) => admin.describeUpgrade(call), signal);
  const ends = await optionalAnswer((call) => admin.describeEnds(topic, call), signal);
  const [hold] = holdLines(ends.value ?? []);
  const obstacle =
    (value && uploadObstacle(value, upgrade.value?.featureLevel)) ??
    (hold && `uploads stop at an open transaction, and ${hold}`);
  return [
    `its objects stay in the archive for ${time}. Until then, \`strata topic restore --group '*'\` brings back the uploaded records`,
    ...(obstacle ? [`warning: the archive may lack its newest records: ${obstacle}`] : []),
  ];
}

function uploadObstacle(
  { brokers, topics: [topic] }: ArchiveDescription,
  level = Infinity,
): string | undefined {
  if (level < LEVEL.finalBackups)
    return `below feature level ${LEVEL.finalBackups}, a deletion does not upload them first`;
  const behind = topic?.partitions.filter(({ pendingBytes }) => pendingBytes > 0) ?? [];
  if (behind.some(({ isPaused }) => isPaused))
    return "remote.log.copy.disable has paused the uploads";
  return behind[0] && [...behind, ...brokers].find(({ trouble }) => trouble !== undefined)?.trouble;
}
