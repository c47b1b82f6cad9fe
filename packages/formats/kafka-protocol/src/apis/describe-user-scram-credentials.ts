import { api } from "../api.ts";
import { array, int16, int32, int8, string } from "../schema/kinds.ts";

/** The mechanisms for which users have a password. Null or no users: all of them. */
export const describeUserScramCredentialsApi = api({
  name: "DescribeUserScramCredentials",
  key: 50,
  versions: [0, 0],
  flexibleSince: 0,
  request: { users: array({ name: string }).nullable() },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    results: array({
      user: string,
      errorCode: int16,
      errorMessage: string.nullable(),
      credentialInfos: array({ mechanism: int8, iterations: int32 }),
    }),
  },
});
