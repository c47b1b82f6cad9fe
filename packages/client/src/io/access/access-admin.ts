import { CodedError, present } from "@stratalog/base";
import { isUnknownMethod } from "../../core/access-errors.ts";
import type { OptionSet } from "../../core/options/option-check.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../../ports/transport.ts";
import type { AdminCallOptions } from "../admin/admin-types.ts";
import type { Cluster } from "../cluster.ts";
import { takeOptions } from "../take-options.ts";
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

type AccessMode = AccessDescription["mode"];

/** More pages than the users of a cluster can fill. */
const PAGES_MAX = 100;
/** Methods that may be repeated at another broker when no answer comes. */
const READS: readonly PropertyKey[] = ["describeAccess", "describeUser", "listUsers"];

/**
 * Manages users, rights, tokens, quotas and the mode. Outside mode "open" that takes an
 * administrator, except where a method says otherwise. A change resolves when the brokers in reach
 * have it. Made by `Stratalog.access`.
 */
export class AccessAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The mode, and who this client is. Every user may ask. */
  async describe(options: AdminCallOptions = {}): Promise<AccessDescription> {
    const { mode, user, credential, defaultQuota } = await this.#call(
      "describeAccess",
      {},
      options,
    );
    // The wire has the modes as text.
    return {
      mode: mode as AccessMode,
      user,
      credential,
      defaultQuota: quotaFromWire(defaultQuota),
    };
  }

  /** Which users the brokers have refused or slowed, or would refuse in mode "enforce". */
  async describeActivity(options: AdminCallOptions = {}): Promise<AccessActivity> {
    return await gatherActivity(this.#cluster, options.signal);
  }

  /** Creates the first administrator of an open cluster, and goes to mode "report". */
  async init(admin: Omit<NewUser, "grants">, options: AdminCallOptions = {}): Promise<void> {
    const { name, password } = this.#checked(NEW_USER_OPTIONS, admin);
    const verifiers = password === undefined ? [] : await passwordToWire(password);
    await this.#call("initAccess", { name, verifiers }, options);
  }

  /**
   * Sets the mode. "enforce" rejects with INVALID_CONFIG while a client could pose as a broker on
   * the peer port, unless `trustPeerNetwork` says that only brokers reach it.
   */
  async setMode(
    mode: AccessMode,
    options: AdminCallOptions & { readonly trustPeerNetwork?: boolean } = {},
  ): Promise<void> {
    const trustPeerNetwork = options.trustPeerNetwork === true;
    await this.#call("setAccessMode", { mode, trustPeerNetwork }, options);
  }

  /** Creates a user. Rejects with USER_ALREADY_EXISTS. */
  async createUser(user: NewUser, options: AdminCallOptions = {}): Promise<void> {
    const { name, password, grants = [] } = this.#checked(NEW_USER_OPTIONS, user);
    const verifiers = password === undefined ? [] : await passwordToWire(password);
    await this.#call("changeUser", { name, create: true, verifiers, granted: grants }, options);
  }

  /** All users, by name. */
  async listUsers(options: AdminCallOptions = {}): Promise<readonly UserDescription[]> {
    const users: UserDescription[] = [];
    for (let page = 0; page < PAGES_MAX; page++) {
      const answer = await this.#call("listUsers", { after: users.at(-1)?.name ?? "" }, options);
      users.push(...answer.users.map(userFromWire));
      if (!answer.more) return users;
    }
    throw new CodedError("INTERNAL", `the list of users does not end after ${PAGES_MAX} pages`);
  }

  /** One user, by default the client's own, which every user may see. Rejects with USER_NOT_FOUND. */
  async describeUser(name?: string, options: AdminCallOptions = {}): Promise<UserDescription> {
    const { user } = await this.#call("describeUser", { name }, options);
    return userFromWire(present(user ?? undefined, "the answer has a user"));
  }

  /**
   * Replaces a password, and ends all log-ins by the old one, also this client's. Users who logged
   * in by password may set their own.
   */
  async setPassword(name: string, password: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("changeUser", { name, verifiers: await passwordToWire(password) }, options);
  }

  /** Ends a user's log-ins and refuses new ones. Its rights and credentials stay. */
  async disableUser(name: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("changeUser", { name, enabled: false }, options);
  }

  /** Lets a disabled user log in again. */
  async enableUser(name: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("changeUser", { name, enabled: true }, options);
  }

  /** Deletes a user with its rights, tokens and quota. Rejects with LAST_ADMINISTRATOR. */
  async deleteUser(name: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("deleteUser", { name }, options);
  }

  /** Adds rights. Those of "anonymous" hold for clients without a log-in. */
  async grant(
    name: string,
    grants: readonly UserGrant[],
    options: AdminCallOptions = {},
  ): Promise<void> {
    await this.#call("changeUser", { name, granted: checkedGrants(grants) }, options);
  }

  /** Takes rights away, exactly as they were granted. One that the user lacks is ignored. */
  async revoke(
    name: string,
    grants: readonly UserGrant[] | "all",
    options: AdminCallOptions = {},
  ): Promise<void> {
    const change = grants === "all" ? { revokeAll: true } : { revoked: checkedGrants(grants) };
    await this.#call("changeUser", { name, ...change }, options);
  }

  /** Creates a token with its user's rights. Users who logged in by password may create their own. */
  async createToken(wanted: NewToken = {}, options: AdminCallOptions = {}): Promise<CreatedToken> {
    const { user, label, lifetimeMs } = this.#checked(NEW_TOKEN_OPTIONS, wanted);
    const { token, entry } = await this.#call("createToken", { user, label, lifetimeMs }, options);
    return { ...tokenFromWire(present(entry ?? undefined, "the answer has an entry")), token };
  }

  /** Revokes a token by its id. Users may revoke their own. Rejects with TOKEN_NOT_FOUND. */
  async revokeToken(id: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("revokeToken", { id }, options);
  }

  /** Changes limits of a user, or with the name "default" those of users without their own. */
  async setQuota(name: string, limits: UserQuota, options: AdminCallOptions = {}): Promise<void> {
    const quota = this.#checked(QUOTA_OPTIONS, limits);
    if (name === "default") await this.#call("changeDefaultQuota", { quota }, options);
    else await this.#call("changeUser", { name, quota }, options);
  }

  #checked<Options extends object>(rules: OptionSet, options: Options): Options {
    return takeOptions(rules, options, this.#cluster.environment.logger);
  }

  async #call<M extends UnaryName<"AccessService">>(
    method: M,
    request: MethodRequest<"AccessService", M>,
    { signal }: AdminCallOptions,
  ): Promise<MethodResponse<"AccessService", M>> {
    const effect = READS.includes(method) ? "read" : "change";
    try {
      return await this.#cluster.callAny({
        service: "AccessService",
        method,
        request,
        effect,
        signal,
      });
    } catch (error) {
      if (!isUnknownMethod(CodedError.from(error))) throw error;
      const message = "a broker runs a release without users: upgrade the cluster first";
      throw new CodedError("UNSUPPORTED_VERSION", message);
    }
  }
}
