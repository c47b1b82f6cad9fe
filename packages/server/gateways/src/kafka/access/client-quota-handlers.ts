import { checkUserName, type Quota, type Rate } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import {
  alterClientQuotasApi,
  describeClientQuotasApi,
  type RequestOf,
} from "@stratalog/kafka-protocol";
import { DONE, failure, outcomeOf } from "../admin/resource-calls.ts";
import { kafkaHandler, type KafkaHandler } from "../handler.ts";
import { userNameFromWire, userNameToWire } from "./user-names.ts";

type Filter = RequestOf<typeof describeClientQuotasApi>;
type Entry = RequestOf<typeof alterClientQuotasApi>["entries"][number];

/** The only type of entity that has quotas here. Its name is null for the default quota. */
const USER = "user";
/** How a filter matches the name of an entity. */
const MATCH = { exact: 0, default: 1, any: 2 } as const;
/** The limits that Kafka has names for. */
const RATES: ReadonlyMap<string, Rate> = new Map([
  ["producer_byte_rate", "produce"],
  ["consumer_byte_rate", "fetch"],
]);

const describeHandler = kafkaHandler(describeClientQuotasApi, "manageAccess", (filter, call) => {
  const { users } = call.services;
  try {
    const owners = [...users.list(call), { name: null, quota: users.settings(call).defaultQuota }];
    const isSelected = selectorOf(filter);
    const entries = owners
      .filter(({ name }) => isSelected(name))
      .map(({ name, quota }) => ({
        entity: [{ entityType: USER, entityName: name && userNameToWire(name) }],
        values: [...RATES]
          .map(([key, rate]) => ({ key, value: quota[rate] ?? 0 }))
          .filter(({ value }) => value > 0),
      }));
    return { ...DONE, entries: entries.filter(({ values }) => values.length > 0) };
  } catch (error) {
    return { ...failure(error, call), entries: null };
  }
});

const alterHandler = kafkaHandler(alterClientQuotasApi, "manageAccess", async (request, call) => {
  const { users } = call.services;
  try {
    // The list is refused unless the caller manages access, so a dry run checks that too.
    const existing = new Set(users.list(call).map(({ name }) => name));
    const alter = async (entry: Entry): Promise<void> => {
      const name = ownerOf(entry);
      const quota = quotaChangeOf(entry);
      if (request.validateOnly) return;
      if (name === null) return await users.change({ type: "change-default-quota", quota }, call);
      // A removal must not create its user.
      if (!existing.has(name) && entry.ops.every(({ remove }) => remove)) return;
      await users.change({ type: "change-user", name, expected: "any", quota }, call);
      existing.add(name);
    };
    const entries = [];
    for (const entry of request.entries) {
      entries.push({ entity: entry.entity, ...(await outcomeOf(alter(entry), call)) });
    }
    return { entries };
  } catch (error) {
    return { entries: request.entries.map(({ entity }) => ({ entity, ...failure(error, call) })) };
  }
});

/** Shows and changes the users' quotas of bytes. */
export const clientQuotaHandlers: readonly KafkaHandler[] = [describeHandler, alterHandler];

/** A `strict` filter selects only the types of entities that it names. */
function selectorOf({ components, strict }: Filter): (name: string | null) => boolean {
  const [component, second] = components;
  if (component === undefined) return () => !strict;
  if (component.entityType !== USER || second !== undefined) return () => false;
  const { matchType, match } = component;
  if (matchType === MATCH.any) return () => true;
  if (matchType === MATCH.default) return (name) => name === null;
  if (matchType !== MATCH.exact || match === null) refuse("the filter names no user");
  return (name) => name === userNameFromWire(match);
}

function ownerOf({ entity: [owner, second] }: Entry): string | null {
  if (owner?.entityType !== USER || second !== undefined) {
    refuse("quotas belong to users, not to client ids or addresses");
  }
  if (owner.entityName === null) return null;
  const problem = checkUserName(owner.entityName);
  return problem === undefined ? userNameFromWire(owner.entityName) : refuse(problem);
}

/** In a change of a quota, 0 removes a limit. */
function quotaChangeOf({ ops }: Entry): Quota {
  const change: { [R in Rate]?: number } = {};
  for (const { key, value, remove } of ops) {
    const rate =
      RATES.get(key) ??
      refuse(
        `only ${[...RATES.keys()].join(" and ")} are served; ` +
          "limit requests a second and connections with `strata quota`",
      );
    if (rate in change) refuse(`${key} is changed twice`);
    if (!remove && !(Number.isSafeInteger(value) && value > 0)) {
      refuse(`${key} is an integer above 0`);
    }
    change[rate] = remove ? 0 : value;
  }
  return change;
}

function refuse(reason: string): never {
  throw new CodedError("INVALID_REQUEST", reason);
}
