import { type Shaped, shape } from "@stratalog/base";
import type { AccessState } from "./access-state.ts";
import type { User } from "./user.ts";

/** The wire form of an identity between brokers. It holds no secret. */
export const identityShape = shape.object({
  user: shape.text,
  credential: shape.tagged({
    none: shape.object({}),
    certificate: shape.object({}),
    /** `epoch` is that of the user at the login. */
    password: shape.object({ epoch: shape.integer(0) }),
    token: shape.object({ id: shape.text }),
    /** A token of the configured OAuth issuer. */
    issuer: shape.object({}),
  }),
});

/** Which user a client has proved to be, and by what. */
export type Identity = Shaped<typeof identityShape>;

/** The user of an identity; undefined once the user is gone or disabled, or the credential void. */
export function userOf(state: AccessState, identity: Identity): User | undefined {
  const { credential } = identity;
  const user = state.users.get(identity.user);
  if (user === undefined || !user.isEnabled) return undefined;
  if (credential.type === "password") return credential.epoch === user.epoch ? user : undefined;
  if (credential.type !== "token") return user;
  return user.tokens.some(({ id }) => id === credential.id) ? user : undefined;
}
