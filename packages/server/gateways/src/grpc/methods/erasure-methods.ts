import { checkCount, type Contract, offsetFromWire } from "@stratalog/protocol";
import type { Services } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const OFFSETS = { name: "offsets", min: 1, max: 1_000 };

/** The method of stratalog.v1.AdminService that confirms erasures. */
export function erasureMethods({
  erasures,
}: Services): Pick<ServiceMethods<Contract["AdminService"]>, "describeErasure"> {
  return {
    describeErasure: unary(async (request, call) => {
      checkCount(request.offsets, OFFSETS);
      const offsets = request.offsets.map((offset) => offsetFromWire(offset, "offsets"));
      const waitsFor = await erasures.waitsFor({ ...request, offsets }, call);
      return { erased: waitsFor.length === 0, waitsFor };
    }),
  };
}
