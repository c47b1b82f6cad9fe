import { type Shaped, shape } from "@stratalog/base";
import { ACCESS_MODES } from "./access-state.ts";
import { grantShape } from "./grant.ts";
import { identityShape } from "./identity.ts";
import { quotaShape } from "./quota.ts";
import { tokenShape } from "./user.ts";
import { SCRAM_MECHANISMS, verifierShape } from "./verifier.ts";

const modeShape = shape.oneOf(ACCESS_MODES);
const verifiersShape = shape.list(verifierShape);

/** Absent fields stay as they are. What is removed or revoked goes before what is added. */
const userChangeShape = shape.object({
  name: shape.text,
  /** Whether the user must be new or must exist. any: it is created if it is missing. */
  expected: shape.oneOf(["new", "existing", "any"]),
  isEnabled: shape.optional(shape.flag),
  removedMechanisms: shape.optional(shape.list(shape.oneOf(SCRAM_MECHANISMS))),
  /** They are added. If one replaces the verifier of its mechanism, all earlier ones go. */
  verifiers: shape.optional(verifiersShape),
  revokesAll: shape.optional(shape.flag),
  revoked: shape.optional(shape.list(grantShape)),
  granted: shape.optional(shape.list(grantShape)),
  /** See `changedQuota`. */
  quota: shape.optional(quotaShape),
});
export type UserChange = Shaped<typeof userChangeShape>;

const changeShape = shape.tagged({
  /** Makes the first administrator of an open cluster, and sets the mode. */
  init: shape.object({ name: shape.text, verifiers: verifiersShape, mode: modeShape }),
  "set-mode": shape.object({ mode: modeShape }),
  "change-default-quota": shape.object({ quota: quotaShape }),
  "change-user": userChangeShape,
  "delete-user": shape.object({ name: shape.text }),
  "add-token": shape.object({ name: shape.text, token: tokenShape }),
  "revoke-token": shape.object({ id: shape.text }),
});

/** A change of users, rights, quotas or the mode. It carries no password and no token. */
export type AccessChange = Shaped<typeof changeShape>;

/** The wire form of a change on its way to the controller. */
export const accessCommandShape = shape.object({
  change: changeShape,
  /** The client that asks. Absent: a broker's configuration file, which may change anything. */
  actor: shape.optional(identityShape),
});
export type AccessCommand = Shaped<typeof accessCommandShape>;
