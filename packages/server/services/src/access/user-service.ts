import {
  type AccessChange,
  type AccessMode,
  type AccessState,
  GRANTS_IN_OPEN_MODE,
  managesAccess,
  needsAccessControl,
  mayChange,
  mintToken,
  noSuchUser,
  type Quota,
  RateBucket,
  type StoredToken,
  type User,
  userOf,
  usersByName,
  type Verifier,
  distinctRights,
} from "@stratalog/access";
import { CodedError, refusalError } from "@stratalog/base";
import type { Call, DryRunCall } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import { checkCurrent, checkFormed, followChange } from "../cluster/metadata-wait.ts";
import type { Controller } from "../ports/cluster.ts";
import type { Access } from "./access.ts";
import type { RefusalTally } from "./audit-log.ts";
import type { LogInsOptions } from "./log-ins.ts";
import type { Quotas, QuotaUsage } from "./quotas.ts";

/** Every change makes all brokers store their metadata, so ordinary users may make only a few. */
const OWN_CHANGES_PER_SECOND = 2;

type Caller = Pick<Call, "principal">;
type TimedCaller = Pick<DryRunCall, "principal" | "timeoutMs" | "isDryRun">;

/** A user without keys and hashes. */
export interface UserView extends Pick<User, "name" | "isEnabled" | "grants" | "quota"> {
  readonly passwords: readonly Pick<Verifier, "mechanism" | "iterations">[];
  readonly tokens: readonly Omit<StoredToken, "hash">[];
}

/** Modes and tokens have methods of their own. */
export type UserServiceChange = Exclude<
  AccessChange,
  { readonly type: "init" | "set-mode" | "add-token" }
>;

export interface UserServiceOptions extends LogInsOptions {
  readonly access: Access;
  readonly quotas: Quotas;
  readonly controller: Controller;
}

/**
 * Shows and changes users, rights, tokens, quotas and the mode. A change is answered when the
 * brokers in reach have it, so that a client can use a new right at once. Throws CodedErrors.
 */
export class UserService {
  readonly #options: UserServiceOptions;
  readonly #ownChanges = new Map<string, RateBucket>();

  constructor(options: UserServiceOptions) {
    this.#options = options;
  }

  /** What holds for all users. */
  settings({ principal }: Caller): { readonly mode: AccessMode; readonly defaultQuota: Quota } {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    access.demand(principal, "ownAccess");
    const { mode, defaultQuota } = metadata.image.access;
    return { mode, defaultQuota };
  }

  /** All users, sorted by name. */
  list(call: Caller): readonly UserView[] {
    return usersByName(this.#stateForManager(call)).map(viewOf);
  }

  /** Users may describe themselves. */
  describe(name: string, call: Caller): UserView {
    const own = userOf(this.#options.metadata.image.access, call.principal);
    const user = own?.name === name ? own : this.#stateForManager(call).users.get(name);
    if (user === undefined) throw refusalError(noSuchUser(name));
    return viewOf(user);
  }

  /** Which users this broker has refused or slowed. */
  activity(call: Caller): {
    readonly refusals: readonly RefusalTally[];
    readonly usage: readonly QuotaUsage[];
  } {
    this.#stateForManager(call);
    return { refusals: this.#options.audit.refusals(), usage: this.#options.quotas.usage() };
  }

  /** The grants of all users as they are stored: a right appears once for each ACL that gave it. */
  storedGrants(caller: Caller): readonly Pick<User, "name" | "grants">[] {
    return usersByName(this.#stateForManager(caller)).map(({ name, grants }) => ({ name, grants }));
  }

  /** Makes the first administrator of an open cluster, and goes to `report`. */
  async init(name: string, verifiers: readonly Verifier[], call: TimedCaller): Promise<void> {
    await this.#commit({ type: "init", name, verifiers, mode: "report" }, call);
  }

  /**
   * Refuses `enforce` while the peer port is a way around it, unless the caller accepts that.
   * Refuses `open` unless the broker's settings allow it.
   */
  async setMode(
    { mode, trustsPeerNetwork }: { readonly mode: AccessMode; readonly trustsPeerNetwork: boolean },
    call: TimedCaller,
  ): Promise<void> {
    const change = { type: "set-mode", mode } as const;
    this.#authorize(change, call);
    const obstacle = mode === "open" ? this.#options.host.obstacleToOpen() : undefined;
    if (obstacle !== undefined) {
      const instead = "`strata access mode report` serves all clients without that";
      throw new CodedError(
        "INVALID_CONFIG",
        `mode open is refused, because ${obstacle}. ${instead}`,
      );
    }
    const weakness = this.#options.host.peerPortWeakness();
    if (mode === "enforce" && weakness !== undefined && !trustsPeerNetwork) {
      const remedy = "fix that, or give --trust-peer-network if only brokers can reach that port";
      throw new CodedError("INVALID_CONFIG", `${weakness}: ${remedy}`);
    }
    await this.#commit(change, call);
  }

  async change(change: UserServiceChange, call: TimedCaller): Promise<void> {
    this.#authorize(change, call);
    const granted = change.type === "change-user" ? (change.granted ?? []) : [];
    if (this.#options.metadata.image.access.mode === "open" && needsAccessControl(granted)) {
      throw new CodedError("INVALID_REQUEST", GRANTS_IN_OPEN_MODE);
    }
    await this.#commit(change, call);
  }

  /** Makes a token. The answer is the only place where it ever appears. */
  async createToken(
    request: {
      readonly name: string;
      readonly label: string;
      readonly lifetimeMs: number | undefined;
    },
    call: TimedCaller,
  ): Promise<UserView["tokens"][number] & { readonly token: string }> {
    const { random, host } = this.#options;
    const { name, label, lifetimeMs } = request;
    const { token, id, hash } = mintToken(name, random);
    const createdMs = Math.floor(host.time.clock.wallMs());
    const expiry = lifetimeMs === undefined ? {} : { expiresMs: createdMs + lifetimeMs };
    const shown = { id, label, createdMs, ...expiry };
    await this.#commit({ type: "add-token", name, token: { ...shown, hash } }, call);
    return { ...shown, token };
  }

  #stateForManager({ principal }: Caller): AccessState {
    const { access, metadata } = this.#options;
    checkCurrent(metadata);
    if (!managesAccess(metadata.image.access, principal)) access.deny(principal, "manageAccess");
    return metadata.image.access;
  }

  #authorize(change: AccessChange, { principal }: Caller): void {
    const { access, metadata } = this.#options;
    checkCurrent(metadata);
    if (!mayChange(metadata.image.access, principal, change))
      access.deny(principal, "manageAccess");
  }

  /** Forgets how often deleted users have changed their credentials. */
  prune(): void {
    const { users } = this.#options.metadata.image.access;
    for (const name of this.#ownChanges.keys()) if (!users.has(name)) this.#ownChanges.delete(name);
  }

  #chargeOwnChange(user: string): void {
    const nowMs = this.#options.host.time.clock.monotonicMs();
    const bucket = this.#ownChanges.getOrInsertComputed(
      user,
      () => new RateBucket(OWN_CHANGES_PER_SECOND, nowMs),
    );
    const retryAfterMs = bucket.waitMs(nowMs);
    if (retryAfterMs > 0) {
      const message = `user ${user} changes its credentials too often; try again`;
      throw new CodedError("THROTTLED", message, { details: { retryAfterMs } });
    }
    bucket.charge(1, nowMs);
  }

  async #commit(change: AccessChange, call: TimedCaller): Promise<void> {
    const { controller, metadata, audit, host } = this.#options;
    const { principal, timeoutMs } = call;
    this.#authorize(change, call);
    const actor = { user: principal.user, credential: principal.credential };
    const command = { type: "change-access", change, actor } as const;
    if (call.isDryRun === true) return void dryRun(this.#options, command);
    if (!managesAccess(metadata.image.access, principal)) this.#chargeOwnChange(principal.user);
    const submitting = controller.submit(command, { timeoutMs });
    const { revision } = await submitting.catch((error: unknown) => {
      if (CodedError.from(error).outcomeUnknown) audit.changed(principal, change, "unknown");
      throw error;
    });
    audit.changed(principal, change, "done");
    const limit = { timeoutMs, timers: host.time.timers };
    await followChange(metadata, limit, () => metadata.image.access.revision >= revision);
    await host.spreadMetadata();
  }
}

function viewOf({ name, isEnabled, grants, quota, verifiers, tokens }: User): UserView {
  return {
    name,
    isEnabled,
    grants: distinctRights(grants),
    quota,
    passwords: verifiers.map(({ mechanism, iterations }) => ({ mechanism, iterations })),
    tokens: tokens.map(({ hash: _hash, ...shown }) => shown),
  };
}
