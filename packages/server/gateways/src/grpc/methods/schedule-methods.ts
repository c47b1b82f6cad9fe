import {
  type Contract,
  type Input,
  type Schedule,
  type SetScheduleRequest,
  toWireError,
} from "@stratalog/protocol";
import type { ScheduleInfo, ScheduleRequest } from "@stratalog/services";
import { localized, type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";

type ScheduleMethod = "setSchedule" | "listSchedules" | "deleteSchedule";

/** The methods of stratalog.v1.QueueService for schedules. */
export function scheduleMethods(
  environment: MethodEnvironment,
): Pick<ServiceMethods<Contract["QueueService"]>, ScheduleMethod> {
  const { schedules } = environment.services;
  return {
    setSchedule: unary(async (request, call) => {
      const queue = { name: request.queue, topic: request.topic || undefined };
      const change = { ...call, isDryRun: request.dryRun };
      const schedule = await schedules.set(queue, wantedOf(request), change);
      return { schedule: scheduleToWire(schedule) };
    }),
    listSchedules: unary(async ({ queue, topic, withoutJobs }, call) => {
      const listed = await schedules.list({ name: queue, topic: topic || undefined }, call);
      return {
        schedules: listed.schedules.map((each) =>
          withoutJobs ? { ...each, job: undefined } : scheduleToWire(each),
        ),
        failures: listed.failures.map(({ partition, error }) => {
          return { partition, error: toWireError(localized(environment, error)) };
        }),
      };
    }),
    deleteSchedule: unary(async (request, call) => {
      const queue = { name: request.queue, topic: request.topic || undefined, id: request.queueId };
      const change = { ...call, isDryRun: request.dryRun };
      return { existed: await schedules.remove(queue, request.name, change) };
    }),
  };
}

function wantedOf({ name, cron, timeZone, everyMs, job }: SetScheduleRequest): ScheduleRequest {
  const headers = (job?.headers ?? []).map(({ key, value }) => ({ key, value: value ?? null }));
  const content = { key: job?.key ?? null, value: job?.value ?? null, headers };
  return { name, cron, timeZone, everyMs, job: content };
}

function scheduleToWire({ job, ...schedule }: ScheduleInfo): Input<Schedule> {
  if (job === undefined) return schedule;
  const headers = job.headers.map(({ key, value }) => ({ key, value: value ?? undefined }));
  return {
    ...schedule,
    job: { key: job.key ?? undefined, value: job.value ?? undefined, headers },
  };
}
