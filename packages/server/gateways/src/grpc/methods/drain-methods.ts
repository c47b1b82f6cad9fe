import type { Contract, DrainDescription, Input } from "@stratalog/protocol";
import type { DrainView, Services } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const STUCK_NAMES_MAX = 100;

/** The methods of stratalog.v1.AdminService for drains. */
export function drainMethods(
  drains: Services["drains"],
): Pick<ServiceMethods<Contract["AdminService"]>, "describeDrain" | "changeDrain"> {
  return {
    describeDrain: unary(({ brokerId }, call) => ({
      drain: drainToWire(drains.describe(brokerId, call)),
    })),
    changeDrain: unary(({ brokerId, durationMs }, call) => ({
      drain: drainToWire(drains.change({ broker: brokerId, durationMs }, call)),
    })),
  };
}

function drainToWire({ untilMs, leaderCount, stuck }: DrainView): Input<DrainDescription> {
  return {
    ...(untilMs !== undefined && { untilMs }),
    leaderCount,
    stuckCount: stuck.length,
    stuck: stuck.slice(0, STUCK_NAMES_MAX),
  };
}
