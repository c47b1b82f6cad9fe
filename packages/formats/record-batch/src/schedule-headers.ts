/** The header that names the schedule which added a job. */
export const SCHEDULE_NAME_HEADER = "schedule.name";
/** The header with a job's scheduled time: milliseconds since 1970, in decimal digits. */
export const SCHEDULE_AT_HEADER = "schedule.at";
