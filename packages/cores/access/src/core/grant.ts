import { holdsToken, type Shaped, shape } from "@stratalog/base";

/** Every right includes `describe`. `manage` of the cluster includes everything. */
export const RIGHTS = ["describe", "read", "write", "manage"] as const;
export type Right = (typeof RIGHTS)[number];

/** The kinds of things that rights apply to. */
export const RESOURCES = ["topic", "group", "transaction", "cluster"] as const;
export type Resource = (typeof RESOURCES)[number];

/** The stored form of a grant. */
export const grantShape = shape.exact({
  right: shape.oneOf(RIGHTS),
  resource: shape.oneOf(RESOURCES),
  /** A name, `prefix*` or `*`. Empty for the cluster, which has no name. */
  pattern: shape.text,
  /**
   * The operation of the Kafka ACL that gave the right, so that the ACL can be listed and removed
   * as it was made. A user may have one right by several. Absent or empty: it was given otherwise.
   */
  givenAs: shape.optional(shape.text),
});

/** One right of a user on the resources that a pattern matches. */
export type Grant = Shaped<typeof grantShape>;

/** The grant that makes an administrator. */
export const ADMINISTRATION: Grant = { right: "manage", resource: "cluster", pattern: "" };

/** The rights that have a meaning for each kind of resource. */
export const RIGHTS_ON: Readonly<Record<Resource, readonly Right[]>> = {
  topic: RIGHTS,
  group: ["describe", "read", "manage"],
  transaction: ["describe", "write"],
  cluster: ["describe", "manage"],
};

const ANY_TEXT_PATTERN = /^(?:\*|[^*\p{Cc}]{1,249}\*?)$/u;
const PATTERNS: Readonly<Record<Resource, RegExp>> = {
  topic: /^(?:\*|[\w.-]{1,249}\*?)$/,
  group: ANY_TEXT_PATTERN,
  transaction: ANY_TEXT_PATTERN,
  cluster: /^$/,
};

/** Why a grant could never allow anything; undefined when it is valid. */
export function checkGrant({ right, resource, pattern }: Grant): string | undefined {
  if (!RIGHTS_ON[resource].includes(right)) {
    return `the permissions on a ${resource} are ${RIGHTS_ON[resource].join(", ")}, not ${right}`;
  }
  if (holdsToken(pattern)) return "a token was given in place of a name";
  if (PATTERNS[resource].test(pattern)) return undefined;
  if (resource === "cluster") return "a permission on the cluster takes no name";
  const shown = JSON.stringify(pattern.slice(0, 60));
  return `${shown} matches no ${resource}: give a name, a prefix with * at its end, or * alone`;
}

/** A grant in words, such as "read on topic pay.*". Different rights have different texts. */
export function grantText({ right, resource, pattern }: Grant): string {
  return resource === "cluster" ? `${right} on the cluster` : `${right} on ${resource} ${pattern}`;
}

/** Equal for grants that give the same right in the same way. */
export function grantKey(grant: Grant): string {
  return `${grant.givenAs ?? ""} ${grantText(grant)}`;
}

/** Each right once, however it was given. */
export function distinctRights(grants: readonly Grant[]): readonly Grant[] {
  const rights = grants.map(({ right, resource, pattern }) => ({ right, resource, pattern }));
  return [...new Map(rights.map((grant) => [grantText(grant), grant])).values()];
}

/** Whether a grant is {@link ADMINISTRATION}. */
export function isAdministration({ right, resource }: Grant): boolean {
  return right === "manage" && resource === "cluster";
}
