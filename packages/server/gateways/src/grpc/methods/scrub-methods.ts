import type { Contract, Input, ScrubDescription } from "@stratalog/protocol";
import type { ScrubView, Services } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const DAMAGED_RANGES_MAX = 100;

/** The methods of stratalog.v1.AdminService for the scrub. */
export function scrubMethods({
  scrub,
  brokerId,
}: Services): Pick<ServiceMethods<Contract["AdminService"]>, "describeScrub" | "startScrub"> {
  return {
    describeScrub: unary((_request, call) => ({
      scrub: scrubToWire(brokerId, scrub.describe(call)),
    })),
    startScrub: unary((_request, call) => ({ scrub: scrubToWire(brokerId, scrub.start(call)) })),
  };
}

function scrubToWire(brokerId: number, view: ScrubView): Input<ScrubDescription> {
  const { runningPass, lastPass, nextPassInMs, damaged } = view;
  return {
    brokerId,
    enabled: view.isEnabled,
    ...(runningPass !== undefined && { runningPass }),
    ...(lastPass !== undefined && { lastPass }),
    passCount: view.passCount,
    ...(nextPassInMs !== undefined && { nextPassInMs }),
    overdue: view.isOverdue,
    repaired: view.repaired,
    damaged: damaged.slice(0, DAMAGED_RANGES_MAX),
    damagedCount: damaged.length,
  };
}
