import { QUOTA_OPTIONS } from "../access/access-messages.ts";
import { NEW_TOPIC_OPTIONS } from "../admin/new-topic-options.ts";
import { newTopicSettings, normalForm, typedSettings } from "../admin/topic-settings.ts";
import { NEW_QUEUE_OPTIONS, withRetrySettings } from "../queues/admin/new-queue-options.ts";
import { SCHEDULE_FIELDS } from "../queues/schedules/schedule-options.ts";
import { adviceForName } from "../core/options/mistakes.ts";

/** The options of the calls that create things, from which `strata apply` derives its file format. */
export const optionDeclarations = {
  topic: NEW_TOPIC_OPTIONS,
  queue: NEW_QUEUE_OPTIONS,
  schedule: SCHEDULE_FIELDS,
  quota: QUOTA_OPTIONS,
  adviceForName,
  newTopicSettings,
  normalForm,
  typedSettings,
  withRetrySettings,
};
