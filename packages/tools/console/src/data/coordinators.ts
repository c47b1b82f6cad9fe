import { plural } from "../core/count-text.ts";
import { answered, callApi } from "./api.ts";
import { may } from "./session.ts";

const LIST_TIMEOUT_MS = 3_000;

/** The parts of a list that is spread over the brokers. */
export interface Shares<Share> {
  readonly shares: readonly Share[];
  /** Why a part may be missing, such as "2 brokers did not respond". Undefined if none is. */
  readonly gap: string | undefined;
}

/**
 * Asks every broker for what it coordinates. A broker lists only the partitions of the internal
 * topic that it leads, so during an election all brokers answer and the list still lacks a part.
 */
export async function askCoordinators<Share>(
  topic: "__groups" | "__transactions",
  ask: (routing: { broker: number; timeoutMs: number }) => Promise<Share>,
): Promise<Shares<Share>> {
  const { brokers, topics } = await callApi("getMetadata", {
    topics: may("describeTopic", topic) ? [topic] : [],
  });
  const shares = await answered(
    brokers.map(({ brokerId: broker }) => ask({ broker, timeoutMs: LIST_TIMEOUT_MS })),
  );
  const silentCount = brokers.length - shares.length;
  if (silentCount > 0) return { shares, gap: `${plural(silentCount, "broker")} did not respond` };
  const isElecting = topics[0]?.partitions.some(({ leaderId }) => leaderId === undefined);
  return { shares, gap: isElecting ? "A coordinator has not been elected yet" : undefined };
}
