/** The client's leader epoch compared with this replica's. */
export type EpochCheck = "same" | "client-is-older" | "client-is-newer";

/** A client that sent no epoch, or a negative one (Kafka's "unknown"), counts as "same". */
export function checkLeaderEpoch(client: number | undefined, current: number): EpochCheck {
  if (client === undefined || client < 0 || client === current) return "same";
  return client < current ? "client-is-older" : "client-is-newer";
}
