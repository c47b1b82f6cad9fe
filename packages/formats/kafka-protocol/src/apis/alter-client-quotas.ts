import { api } from "../api.ts";
import { array, boolean, float64, int16, int32, string } from "../schema/kinds.ts";

/** Sets and removes quotas. An entity without a name is the default of its type. */
export const alterClientQuotasApi = api({
  name: "AlterClientQuotas",
  key: 49,
  versions: [0, 1],
  flexibleSince: 1,
  request: {
    entries: array({
      entity: array({ entityType: string, entityName: string.nullable() }),
      ops: array({ key: string, value: float64, remove: boolean }),
    }),
    validateOnly: boolean,
  },
  response: {
    throttleTimeMs: int32.default(0),
    entries: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      entity: array({ entityType: string, entityName: string.nullable() }),
    }),
  },
});
