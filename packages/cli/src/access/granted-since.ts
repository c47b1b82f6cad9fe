import { ANONYMOUS_USER, GrantIndex, RESOURCES, RIGHTS } from "@stratalog/access";
import type { AccessRefusal, UserDescription } from "@stratalog/client";

/** Whether the user now has what it lacked. False when the refusal's fields do not tell. */
export function isGrantedSince(
  refusal: AccessRefusal,
  user: Pick<UserDescription, "name" | "isEnabled" | "grants"> | undefined,
): boolean {
  if (user === undefined || !user.isEnabled) return false;
  const { event, needsLogIn, name } = refusal;
  if (needsLogIn === true) {
    return event === "reported" && (user.name !== ANONYMOUS_USER || user.grants.length > 0);
  }
  const right = RIGHTS.find((each) => each === refusal.right);
  const resource = RESOURCES.find((each) => each === refusal.resource);
  if (right === undefined || resource === undefined) return false;
  const index = new GrantIndex(user.grants);
  return name === undefined
    ? index.allowsAny(right, resource)
    : index.allows(right, resource, name);
}
