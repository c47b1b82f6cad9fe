import { expect, it } from "vitest";
import { claimUsualPorts, usualPorts, withFreePorts } from "./port-plan.ts";

it("lets one cluster claim the default ports, and keeps another off them while they are free", async () => {
  const usual = [usualPorts(1)];
  const { brokers } = await withFreePorts(usual, usual, usual);
  const { id: _, ...ports } = brokers[0]!;
  for (const port of Object.values(ports)) expect(Object.values(usual[0]!)).not.toContain(port);
  const claim = (): Promise<boolean> => claimUsualPorts(ports.httpPort);
  expect([await claim(), await claim()]).toEqual([true, false]);
});
