import type { Random } from "@stratalog/base";
import type { AccessHost } from "../ports/access-host.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";
import { Access } from "./access.ts";
import { AuditLog } from "./audit-log.ts";
import { LogIns } from "./log-ins.ts";
import { Quotas } from "./quotas.ts";
import { SessionService } from "./session-service.ts";
import { UserService } from "./user-service.ts";

/** The components of a broker's services that deal with users. */
export interface AccessControl {
  readonly access: Access;
  readonly audit: AuditLog;
  readonly logIns: LogIns;
  readonly sessions: SessionService;
  readonly quotas: Quotas;
  readonly users: UserService;
}

/** Creates them, once for a broker. */
export function createAccessControl(options: {
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly random: Random;
  readonly accessHost: AccessHost;
}): AccessControl {
  const { metadata, controller, random, accessHost: host } = options;
  const audit = new AuditLog(host);
  const deps = { metadata, controller, random, host, audit, time: host.time };
  const access = new Access(deps);
  const quotas = new Quotas(deps);
  access.onChange(() => quotas.prune());
  const logIns = new LogIns(deps);
  const sessions = new SessionService(deps, logIns);
  const users = new UserService({ ...deps, access, quotas });
  access.onChange(() => users.prune());
  return { access, audit, logIns, sessions, quotas, users };
}
