import type { Grant } from "@stratalog/access";
import { CodedError, present } from "@stratalog/base";
import { createAclsApi, deleteAclsApi, describeAclsApi } from "@stratalog/kafka-protocol";
import { DONE, failure, outcomeOf, type PartOutcome } from "../admin/resource-calls.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import {
  type Acl,
  type AclFilter,
  aclsOf,
  grantsOfAcl,
  removalsOf,
  selectsAcl,
  userOfPrincipal,
} from "./acl-mapping.ts";

/** Bounds the work of one DeleteAcls, which compares each filter with each grant. */
const COMPARISONS_MAX = 1_000_000;

/** A grant of a user, and the ACLs whose removal takes it away. */
interface HeldGrant {
  readonly user: string;
  readonly grant: Grant;
  readonly acls: readonly Acl[];
}

const describeHandler = kafkaHandler(describeAclsApi, "manageAccess", (filter, call) => {
  try {
    const selected = heldAcls(call).filter((acl) => selectsAcl(filter, acl));
    const resources = [...Map.groupBy(selected, resourceKey).values()].map((acls) => {
      const { resourceType, resourceName, patternType } = present(acls[0], "ACL");
      return { resourceType, resourceName, patternType, acls };
    });
    return { ...DONE, resources };
  } catch (error) {
    return { ...failure(error, call), resources: [] };
  }
});

const createHandler = kafkaHandler(createAclsApi, "manageAccess", async ({ creations }, call) => {
  const wanted = creations.map((acl) => ({ ...acl, patternType: acl.resourcePatternType }));
  try {
    const known = new Set([...heldAcls(call), ...wanted].map(aclKey));
    const outcomes = new Map<string, PartOutcome>();
    for (const [principal, acls] of Map.groupBy(wanted, (acl) => acl.principal)) {
      outcomes.set(principal, await outcomeOf(grantAll(principal, acls, known, call), call));
    }
    return { results: wanted.flatMap(({ principal }) => outcomes.get(principal) ?? []) };
  } catch (error) {
    return { results: wanted.map(() => failure(error, call)) };
  }
});

const deleteHandler = kafkaHandler(deleteAclsApi, "manageAccess", async ({ filters }, call) => {
  try {
    const users = call.services.users.storedGrants(call);
    const selections = selectGrants(
      filters,
      users.flatMap(({ name, grants }) => removalsOf(name, grants)),
    );
    const outcomes = new Map<string, PartOutcome>();
    for (const [name, held] of Map.groupBy(selections.flat(), ({ user }) => user)) {
      // An empty `givenAs` spares the same right where another ACL has given it.
      const revoked = held.map(({ grant }) => ({ givenAs: "", ...grant }));
      const change = { type: "change-user", name, expected: "existing", revoked } as const;
      outcomes.set(name, await outcomeOf(call.services.users.change(change, call), call));
    }
    const toWire = (held: readonly HeldGrant[]) =>
      [...Map.groupBy(held, ({ user }) => user)].flatMap(([user, own]) => {
        const acls = aclsOf(
          user,
          own.map(({ grant }) => grant),
        );
        return acls.map((acl) => ({ ...acl, ...(outcomes.get(user) ?? DONE) }));
      });
    return {
      filterResults: selections.map((held) => ({ ...DONE, matchingAcls: toWire(held) })),
    };
  } catch (error) {
    return { filterResults: filters.map(() => ({ ...failure(error, call), matchingAcls: [] })) };
  }
});

/** Shows and changes the users' rights as ACLs. */
export const aclHandlers: readonly KafkaHandler[] = [describeHandler, createHandler, deleteHandler];

/** The ACLs of all users. Throws unless the caller manages access. */
function heldAcls(call: KafkaCall): readonly Acl[] {
  return call.services.users.storedGrants(call).flatMap(({ name, grants }) => aclsOf(name, grants));
}

/**
 * Gives one user all of its ACLs or none: an Allow without the Deny beside it would give more than
 * was meant. `known` has the keys of the stored ACLs and of those in the request.
 */
async function grantAll(
  principal: string,
  acls: readonly Acl[],
  known: ReadonlySet<string>,
  call: KafkaCall,
): Promise<void> {
  const name = userOfPrincipal(principal);
  const granted = acls.flatMap((acl) =>
    grantsOfAcl(acl, (operation) => known.has(aclKey({ ...acl, operation }))),
  );
  if (granted.length === 0) return;
  await call.services.users.change({ type: "change-user", name, expected: "any", granted }, call);
}

/** The grants of each filter. A grant belongs, whole, to the first filter that selects an ACL of it. */
function selectGrants(
  filters: readonly AclFilter[],
  grants: readonly HeldGrant[],
): readonly (readonly HeldGrant[])[] {
  if (filters.length * grants.length > COMPARISONS_MAX) {
    throw new CodedError("INVALID_REQUEST", "too many filters: send them in several requests");
  }
  const selections = filters.map((): HeldGrant[] => []);
  for (const held of grants) {
    const at = filters.findIndex((filter) => held.acls.some((acl) => selectsAcl(filter, acl)));
    selections[at]?.push(held);
  }
  return selections;
}

function resourceKey({ resourceType, patternType, resourceName }: Acl): string {
  return `${resourceType} ${patternType} ${resourceName}`;
}

function aclKey(acl: Acl): string {
  return JSON.stringify([acl.principal, acl.operation, resourceKey(acl)]);
}
