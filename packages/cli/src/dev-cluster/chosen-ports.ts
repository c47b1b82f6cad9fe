import { valuesOfFlags } from "@stratalog/broker";
import type { BrokerPlan } from "./dev-directory.ts";

/** The ports that `key=value` settings choose, which take the place of the planned ones. */
export function chosenPorts(settings: readonly string[]): Partial<BrokerPlan> {
  const ports: Record<string, number> = {};
  for (const { key, value } of valuesOfFlags(settings)) {
    const name = /^listeners\.(client|kafka|peer|http)\.port$/.exec(key)?.[1];
    if (name !== undefined && Number(value) > 0) ports[`${name}Port`] = Number(value);
  }
  return ports;
}
