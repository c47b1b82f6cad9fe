import { testSeeds } from "@stratalog/base/testing";
import { isRequired } from "../kit/skips.ts";

/**
 * The seeds after the one that the smoke test runs: only the next by default, and `slowCount` of
 * them with `STRATALOG_REQUIRE=slow`.
 */
export function furtherSeeds(slowCount: number): number[] {
  return testSeeds(1 + (isRequired("slow") ? slowCount : 1)).slice(1);
}
