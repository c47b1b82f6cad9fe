import { api } from "../api.ts";
import { arrayOf, int16, string } from "../schema/kinds.ts";

/** Chooses the mechanism of a login. After version 0 its messages follow as bare frames. */
export const saslHandshakeApi = api({
  name: "SaslHandshake",
  key: 17,
  versions: [0, 1],
  request: { mechanism: string },
  response: { errorCode: int16, mechanisms: arrayOf(string) },
});
