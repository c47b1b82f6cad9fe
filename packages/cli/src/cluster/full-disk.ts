import type { BrokerDescription, ReplicationDescription } from "@stratalog/client";

/**
 * Whether a broker's disk refuses producers. The broker's own word comes first and needs no
 * controller; the controller's mark covers brokers that do not answer.
 */
export function hasFullDisk(
  { brokerId, isFull }: BrokerDescription,
  { fullBrokers = [] }: ReplicationDescription,
): boolean {
  return fullBrokers.includes(brokerId) || isFull === true;
}
