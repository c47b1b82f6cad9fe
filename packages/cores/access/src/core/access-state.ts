import { PersistentMap, type Shaped, shape } from "@stratalog/base";
import { quotaShape } from "./quota.ts";
import { type User, userShape } from "./user.ts";

/**
 * open: rights are not checked. report: what lacks a right is logged, counted and allowed. enforce:
 * it is refused.
 */
export const ACCESS_MODES = ["open", "report", "enforce"] as const;
export type AccessMode = (typeof ACCESS_MODES)[number];

const settingsShape = shape.exact({
  /** Counts the changes of access. 0: the cluster never had one. */
  revision: shape.integer(0),
  mode: shape.oneOf(ACCESS_MODES),
  defaultQuota: quotaShape,
  /** Random, made at the first change. It signs sessions, and hides which users exist. */
  secret: shape.text,
});

/** Users, rights and quotas of a cluster. Immutable, and part of the controller's metadata. */
export interface AccessState extends Shaped<typeof settingsShape> {
  readonly users: PersistentMap<string, User>;
}

/** The state of a cluster that has never used access control. */
export const OPEN_ACCESS: AccessState = {
  revision: 0,
  mode: "open",
  defaultQuota: {},
  secret: "",
  users: PersistentMap.empty(),
};

/** The stored form of a change. Each record holds the whole value, never a difference. */
export const accessRecordShape = shape.tagged({
  "settings-set": settingsShape,
  "user-set": shape.exact({ user: userShape }),
  "user-deleted": shape.exact({ name: shape.text }),
});
export type AccessRecord = Shaped<typeof accessRecordShape>;

/** Applies one record. */
export function replayAccess(state: AccessState, record: AccessRecord): AccessState {
  switch (record.type) {
    case "settings-set": {
      const { type: _, ...settings } = record;
      return { ...settings, users: state.users };
    }
    case "user-set":
      return { ...state, users: state.users.with(record.user.name, record.user) };
    case "user-deleted":
      return { ...state, users: state.users.without(record.name) };
  }
}

/** All users, sorted by name. */
export function usersByName({ users }: AccessState): readonly User[] {
  return [...users.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The records that create a state. None for an unused one. */
export function accessRecordsOf(state: AccessState): readonly AccessRecord[] {
  if (state.revision === 0) return [];
  const { users: _, ...settings } = state;
  const users = usersByName(state).map((user) => ({ type: "user-set" as const, user }));
  return [...users, { type: "settings-set", ...settings }];
}
