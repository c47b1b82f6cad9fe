import { machineTime } from "@stratalog/base";
import { expect, it } from "vitest";
import type { Connection } from "../ports/transport.ts";
import { ConnectionPool } from "./connection-pool.ts";

it("keeps a connection to each of the 1,000 brokers that a cluster may have", () => {
  const closed: string[] = [];
  const connect = (address: string): Connection =>
    ({ address, close: () => closed.push(address) }) as unknown as Connection;
  const pool = new ConnectionPool({ connect }, { time: machineTime } as never);
  for (let broker = 1; broker <= 1_000; broker++) pool.get(`broker-${broker}:9105`);
  expect(closed).toEqual([]);
});
