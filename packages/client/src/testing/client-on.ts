import { type Logger, machineTime, type Time } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { grpcTransport } from "../grpc/grpc-connection.ts";
import { Stratalog } from "../api/stratalog.ts";

/** A client of real brokers whose own timeouts follow the given time, which a test can move. */
export function clientOn(time: Time, brokers: readonly string[], logger: Logger): Stratalog {
  const { clock, timers } = time;
  const transport = grpcTransport({ ...machineTime, logger });
  return new Stratalog({ clock, timers, random: testRandom, transport, logger }, { brokers });
}
