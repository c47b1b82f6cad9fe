import { present } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import type { PlanStep } from "../core/plan-step.ts";

/** How a step's call is made. */
export interface StepOptions {
  readonly signal?: AbortSignal;
  readonly dryRun: boolean;
  /** The password of the user that the step creates or gives a new one. */
  readonly password?: string | undefined;
}

/** Makes a step's call, or lets a broker check it. */
export function performStep(
  client: Stratalog,
  { name, call }: PlanStep,
  { password, ...options }: StepOptions,
): Promise<unknown> {
  const [admin, access] = [client.admin(), client.access()];
  switch (call.type) {
    case "createTopic":
      return admin.createTopic(call.topic, options);
    case "alterConfig":
      return admin.alterConfig(name, call.changes, options);
    case "addPartitions":
      return admin.addPartitions(name, call.total, options);
    case "alterReplicationFactor":
      return admin.alterReplicationFactor(name, call.factor, options);
    case "createQueue":
      return admin.createQueue(call.queue, options);
    case "alterQueue":
      return admin.alterQueue(call.queue, call.settings, options);
    case "schedule": {
      const { cron, timeZone, everyMs, job } = call.schedule;
      return client.queue(call.queue).schedule({ name, cron, timeZone, everyMs, ...job }, options);
    }
    case "unschedule":
      return client.queue(call.queue).unschedule(name, options);
    case "createUser":
      return access.createUser({ name, password, grants: call.grants }, options);
    case "setPassword":
      return access.setPassword(name, present(password, "the step's password"), options);
    case "grant":
    case "revoke":
      return access[call.type](name, call.grants, options);
    case "enableUser":
    case "disableUser":
      return access[call.type](name, options);
    case "setQuota":
      return access.setQuota(name, call.limits, options);
  }
}
