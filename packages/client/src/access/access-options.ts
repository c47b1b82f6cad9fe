import type { OptionSet } from "../core/options/option-check.ts";
import { flag } from "../core/options/option-kind.ts";
import { changeCall, finalCall, readCall } from "../admin/admin-options.ts";

/** The rules of the last argument of each call of `AccessAdmin`. */
export const ACCESS_OPTIONS = {
  describe: readCall("describe"),
  describeActivity: readCall("describeActivity"),
  init: changeCall("init"),
  setMode: changeCall("setMode", { trustPeerNetwork: { kind: flag } }),
  createUser: changeCall("createUser"),
  listUsers: readCall("listUsers"),
  describeUser: readCall("describeUser"),
  setPassword: changeCall("setPassword"),
  disableUser: changeCall("disableUser"),
  enableUser: changeCall("enableUser"),
  deleteUser: changeCall("deleteUser"),
  grant: changeCall("grant"),
  revoke: changeCall("revoke"),
  createToken: finalCall("createToken", "use revokeToken to undo it"),
  revokeToken: changeCall("revokeToken"),
  setQuota: changeCall("setQuota"),
} as const satisfies Record<string, OptionSet>;
