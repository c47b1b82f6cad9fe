import { api } from "../api.ts";
import { bytes, int16, int64, string } from "../schema/kinds.ts";

/** Carries one message of a login each way. A lifetime of 0 has no end. */
export const saslAuthenticateApi = api({
  name: "SaslAuthenticate",
  key: 36,
  versions: [0, 2],
  flexibleSince: 2,
  request: { authBytes: bytes },
  response: {
    errorCode: int16,
    errorMessage: string.nullable(),
    authBytes: bytes,
    sessionLifetimeMs: int64.since(1).default(0),
  },
});
