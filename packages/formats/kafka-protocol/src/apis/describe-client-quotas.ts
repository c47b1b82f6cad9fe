import { api } from "../api.ts";
import { array, boolean, float64, int16, int32, int8, string } from "../schema/kinds.ts";

/** The quotas that match a filter. An entity without a name is the default of its type. */
export const describeClientQuotasApi = api({
  name: "DescribeClientQuotas",
  key: 48,
  versions: [0, 1],
  flexibleSince: 1,
  request: {
    components: array({ entityType: string, matchType: int8, match: string.nullable() }),
    strict: boolean,
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    entries: array({
      entity: array({ entityType: string, entityName: string.nullable() }),
      values: array({ key: string, value: float64 }),
    }).nullable(),
  },
});
