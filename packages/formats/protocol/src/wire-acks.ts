import type { Acks } from "@stratalog/base";
import type { Acks as WireAcks } from "./gen/produce.ts";
import { invalidRequest } from "./wire-number.ts";

/** Decodes the setting of a request. Throws INVALID_REQUEST for an unknown number. */
export function acksFromWire(acks: WireAcks): Acks {
  switch (acks) {
    case "ACKS_UNSPECIFIED":
    case "ACKS_ALL":
      return "all";
    case "ACKS_LEADER":
      return "leader";
    case "ACKS_NONE":
      return "none";
  }
  // Despite its type the decoder passes on unknown numbers.
  throw invalidRequest(`acks is ${String(acks)}; it may be ACKS_ALL, ACKS_LEADER or ACKS_NONE`);
}

/** Encodes the setting for a request. */
export function acksToWire(acks: Acks): WireAcks {
  return acks === "all" ? "ACKS_ALL" : acks === "leader" ? "ACKS_LEADER" : "ACKS_NONE";
}
