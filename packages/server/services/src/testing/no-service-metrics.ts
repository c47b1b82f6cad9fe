import type { ServiceMetrics } from "../ports/service-metrics.ts";

/** Ignores all counts. */
export const noServiceMetrics: ServiceMetrics = {
  appended: () => {},
  appendFailed: () => {},
  fetched: () => {},
  fetchedFromFollower: () => {},
  recoded: () => {},
  fetchFailed: () => {},
  watchInflightBytes: () => {},
};
