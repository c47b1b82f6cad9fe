import { CodedError, present } from "@stratalog/base";
import type { DryRunOptions } from "../core/options/dry-run.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import { takeChange, type TakenChange } from "../admin/admin-call.ts";
import type { AdminCallOptions, AdminChangeOptions } from "../admin/admin-types.ts";
import type { Cluster } from "../connection/cluster.ts";
import { gatherActivity } from "./access-activity.ts";
import {
  checkedGrants,
  NEW_TOKEN_OPTIONS,
  NEW_USER_OPTIONS,
  passwordToWire,
  QUOTA_OPTIONS,
  quotaFromWire,
  tokenFromWire,
  userFromWire,
} from "./access-messages.ts";
import { ACCESS_OPTIONS } from "./access-options.ts";
import type {
  AccessActivity,
  AccessDescription,
  CreatedToken,
  UserGrant,
  NewToken,
  NewUser,
  UserQuota,
  UserDescription,
} from "./access-types.ts";

/** How the cluster applies access control: "open", "report" or "enforce". */
type AccessMode = AccessDescription["mode"];
/** The methods that `ValidateAccessChange` can check. */
type ChangeMethod = Exclude<keyof MethodRequest<"AccessService", "validateAccessChange">, "change">;

/** More pages than the users of a cluster can fill. */
const PAGES_MAX = 100;
/** Methods that may be repeated at another broker when no answer comes. */
const READS: readonly PropertyKey[] = ["describeAccess", "describeUser", "listUsers"];

/**
 * Manages users, permissions, tokens, quotas and the access mode. Created by
 * {@link Stratalog.access}.
 *
 * Unless the cluster is in "open" mode or a method says otherwise, the caller must be an
 * administrator. A change resolves once all reachable brokers have it. With `dryRun`, the change is
 * checked but not made.
 */
export class AccessAdmin {
  readonly #cluster: Cluster;

  /** Use {@link Stratalog.access} instead of calling this. */
  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Returns the access mode and the user that this client is authenticated as. Any user may call
   * it.
   */
  async describe(options: AdminCallOptions = {}): Promise<AccessDescription> {
    const { signal } = takeOptions(ACCESS_OPTIONS.describe, options);
    const { mode, user, credential, defaultQuota } = await this.#call("describeAccess", {}, signal);
    // The wire has the modes as text.
    return {
      mode: mode as AccessMode,
      user,
      credential,
      defaultQuota: quotaFromWire(defaultQuota),
    };
  }

  /** Returns which users the brokers have denied or throttled, or would deny in "enforce" mode. */
  async describeActivity(options: AdminCallOptions = {}): Promise<AccessActivity> {
    const { signal } = takeOptions(ACCESS_OPTIONS.describeActivity, options);
    return await gatherActivity(this.#cluster, signal);
  }

  /** Creates the first administrator of an open cluster, and switches to "report" mode. */
  async init(admin: Omit<NewUser, "grants">, options: AdminChangeOptions = {}): Promise<void> {
    const { name, password } = takeOptions(NEW_USER_OPTIONS, admin);
    const change = takeChange(ACCESS_OPTIONS.init, options, admin);
    const verifiers = password === undefined ? [] : await passwordToWire(password);
    await this.#change("initAccess", { name, verifiers }, change);
  }

  /**
   * Sets the access mode. Switching to "enforce" rejects with INVALID_CONFIG if a client could
   * impersonate a broker on the peer port. Pass `trustPeerNetwork` if only brokers can reach that
   * port.
   */
  async setMode(
    mode: AccessMode,
    options: AdminChangeOptions & { readonly trustPeerNetwork?: boolean } = {},
  ): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.setMode, options);
    const trustPeerNetwork = change.options.trustPeerNetwork === true;
    await this.#change("setAccessMode", { mode, trustPeerNetwork }, change);
  }

  /** Creates a user. Rejects with USER_ALREADY_EXISTS if the name is taken. */
  async createUser(user: NewUser, options: AdminChangeOptions = {}): Promise<void> {
    const { name, password, grants = [] } = takeOptions(NEW_USER_OPTIONS, user);
    const change = takeChange(ACCESS_OPTIONS.createUser, options, user);
    const verifiers = password === undefined ? [] : await passwordToWire(password);
    await this.#change("changeUser", { name, create: true, verifiers, granted: grants }, change);
  }

  /** Lists all users, sorted by name. */
  async listUsers(options: AdminCallOptions = {}): Promise<readonly UserDescription[]> {
    const { signal } = takeOptions(ACCESS_OPTIONS.listUsers, options);
    const users: UserDescription[] = [];
    for (let page = 0; page < PAGES_MAX; page++) {
      const answer = await this.#call("listUsers", { after: users.at(-1)?.name ?? "" }, signal);
      users.push(...answer.users.map(userFromWire));
      if (!answer.more) return users;
    }
    throw new CodedError("INTERNAL", `the list of users does not end after ${PAGES_MAX} pages`);
  }

  /**
   * Describes a user. Without a name, it describes the caller, which any user may do. Rejects with
   * USER_NOT_FOUND if there is no such user.
   */
  async describeUser(name?: string, options: AdminCallOptions = {}): Promise<UserDescription> {
    const { signal } = takeOptions(ACCESS_OPTIONS.describeUser, options);
    const { user } = await this.#call("describeUser", { name }, signal);
    return userFromWire(present(user ?? undefined, "the answer has a user"));
  }

  /**
   * Replaces a user's password. This ends all sessions that used the old password, including this
   * client's. Users who authenticated with a password may change their own.
   */
  async setPassword(
    name: string,
    password: string,
    options: AdminChangeOptions = {},
  ): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.setPassword, options);
    await this.#change("changeUser", { name, verifiers: await passwordToWire(password) }, change);
  }

  /**
   * Ends a user's sessions and rejects new ones. The user's permissions and credentials are kept.
   */
  async disableUser(name: string, options: AdminChangeOptions = {}): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.disableUser, options);
    await this.#change("changeUser", { name, enabled: false }, change);
  }

  /** Allows a disabled user to authenticate again. */
  async enableUser(name: string, options: AdminChangeOptions = {}): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.enableUser, options);
    await this.#change("changeUser", { name, enabled: true }, change);
  }

  /**
   * Deletes a user, including the permissions, tokens and quota. Rejects with LAST_ADMINISTRATOR if
   * no administrator would be left.
   */
  async deleteUser(name: string, options: AdminChangeOptions = {}): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.deleteUser, options);
    await this.#change("deleteUser", { name }, change);
  }

  /** Grants permissions to a user. Those of "anonymous" apply to unauthenticated clients. */
  async grant(
    name: string,
    grants: readonly UserGrant[],
    options: AdminChangeOptions = {},
  ): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.grant, options);
    await this.#change("changeUser", { name, granted: checkedGrants(grants) }, change);
  }

  /**
   * Revokes permissions, which must match exactly how they were granted. A permission that the user
   * does not have is ignored.
   */
  async revoke(
    name: string,
    grants: readonly UserGrant[] | "all",
    options: AdminChangeOptions = {},
  ): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.revoke, options);
    const loss = grants === "all" ? { revokeAll: true } : { revoked: checkedGrants(grants) };
    await this.#change("changeUser", { name, ...loss }, change);
  }

  /**
   * Creates a token that has the permissions of its user. Users who authenticated with a password
   * may create their own tokens.
   */
  async createToken(wanted: NewToken = {}, options: AdminCallOptions = {}): Promise<CreatedToken> {
    const { user, label, lifetimeMs } = takeOptions(NEW_TOKEN_OPTIONS, wanted);
    const { signal } = takeChange(ACCESS_OPTIONS.createToken, options);
    const { token, entry } = await this.#call("createToken", { user, label, lifetimeMs }, signal);
    return { ...tokenFromWire(present(entry ?? undefined, "the answer has an entry")), token };
  }

  /**
   * Revokes a token by its id. Users may revoke their own tokens. Rejects with TOKEN_NOT_FOUND if
   * there is no such token.
   */
  async revokeToken(id: string, options: AdminChangeOptions = {}): Promise<void> {
    const change = takeChange(ACCESS_OPTIONS.revokeToken, options);
    await this.#change("revokeToken", { id }, change);
  }

  /**
   * Changes a user's quota. The name "default" sets the quota for users who have none of their own.
   */
  async setQuota(
    name: string,
    limits: UserQuota & DryRunOptions,
    options: AdminChangeOptions = {},
  ): Promise<void> {
    const { produce, fetch, requests, connections } = takeOptions(QUOTA_OPTIONS, limits);
    const change = takeChange(ACCESS_OPTIONS.setQuota, options, limits);
    const quota = { produce, fetch, requests, connections };
    if (name === "default") await this.#change("changeDefaultQuota", { quota }, change);
    else await this.#change("changeUser", { name, quota }, change);
  }

  async #change<M extends ChangeMethod>(
    method: M,
    request: MethodRequest<"AccessService", M>,
    { signal, isDryRun }: TakenChange<unknown>,
  ): Promise<void> {
    if (!isDryRun) {
      await this.#call(method, request, signal);
      return;
    }
    const call = {
      service: "AccessService",
      method: "validateAccessChange",
      effect: "read",
      signal,
    } as const;
    await this.#cluster.callAny({ ...call, request: { [method]: request } });
  }

  async #call<M extends UnaryName<"AccessService">>(
    method: M,
    request: MethodRequest<"AccessService", M>,
    signal: AbortSignal | undefined,
  ): Promise<MethodResponse<"AccessService", M>> {
    const effect = READS.includes(method) ? "read" : "change";
    return await this.#cluster.callAny({
      service: "AccessService",
      method,
      request,
      effect,
      signal,
    });
  }
}
