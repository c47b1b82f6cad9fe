import type { BrokerDescription, ClusterDescription } from "@stratalog/client";
import { brokerNames } from "./repairs-text.ts";

type Placed = Pick<BrokerDescription, "brokerId" | "machine" | "isLeaving">;

/** Whether there are several machines, and one of them has several brokers. */
export function sharesMachines(brokers: readonly Placed[]): boolean {
  const count = new Set(brokers.map(({ machine }) => machine)).size;
  return count > 1 && count < brokers.length;
}

/** An address that several running brokers have, so that not all of them can be asked. */
export function sharedAddressOf(brokers: readonly BrokerDescription[]): string | undefined {
  const addresses = brokers.filter(({ isFenced }) => !isFenced).map(({ address }) => address);
  return addresses.find((address, at) => address !== "" && addresses.indexOf(address) < at);
}

/** A line for each machine and each rack that partitions or the controller cannot do without. */
export function majorityWarnings({
  machineRisks = [],
  rackRisks = [],
}: Pick<ClusterDescription, "machineRisks" | "rackRisks">): readonly string[] {
  return [...machineRisks, ...rackRisks].map((risk) => {
    const { groupCount, names } = risk;
    const place = "rack" in risk ? `rack ${risk.rack}` : `machine ${risk.machine}`;
    const rest = groupCount > names.length ? ` and ${groupCount - names.length} more` : "";
    return `the loss of ${place} would leave no majority for ${names.join(", ")}${rest}`;
  });
}

/** A warning when some of the `chosen` brokers share a machine although another has none of them. */
export function sharingWarning(
  brokers: readonly Placed[],
  chosen: readonly number[],
): string | undefined {
  const holders = brokers.filter(({ brokerId }) => chosen.includes(brokerId));
  const on = (machine: string | undefined): readonly number[] =>
    holders.filter((holder) => holder.machine === machine).map(({ brokerId }) => brokerId);
  const shared = holders.find(({ machine }) => on(machine).length > 1)?.machine;
  const free = brokers.find(({ machine, isLeaving }) => !isLeaving && on(machine).length === 0);
  if (shared === undefined || free === undefined) return undefined;
  return `${brokerNames(on(shared))} share machine ${shared}, and ${free.machine} has no replica`;
}
