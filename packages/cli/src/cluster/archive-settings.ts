import type { Admin, ReportedSetting, ClusterDescription } from "@stratalog/client";
import { optionalAnswer } from "../shared/optional-answer.ts";

const URL_SETTING = "remote.storage.url";
const FILE_SETTINGS = ["remote.storage.keys.file", "remote.storage.ca.file"];
const UNKNOWN =
  "warning: no broker reported its settings. If the cluster has an archive, add its remote.* settings.";

/** What a new broker needs to use the cluster's archive. */
export interface NewBrokerArchive {
  readonly settings: Readonly<Record<string, string>>;
  /** What the operator has to provide besides the settings. */
  readonly notes: readonly string[];
}

/** The `remote.*` settings of the first broker that has an archive. They contain no secret. */
export async function askArchiveSettings(
  admin: Pick<Admin, "describeBroker">,
  { brokers }: Pick<ClusterDescription, "brokers">,
  signal: AbortSignal,
): Promise<NewBrokerArchive> {
  const answers = await Promise.all(
    brokers
      .filter(({ isFenced }) => !isFenced)
      .map(({ brokerId }) =>
        optionalAnswer((call) => admin.describeBroker(brokerId, call), signal),
      ),
  );
  const reported = answers.flatMap(({ value }) => (value ? [remoteSettings(value.settings)] : []));
  if (reported.length === 0) return { settings: {}, notes: [UNKNOWN] };
  const settings = reported.find((each) => URL_SETTING in each);
  return settings ? { settings, notes: notesOn(settings) } : { settings: {}, notes: [] };
}

function remoteSettings(all: readonly ReportedSetting[]): NewBrokerArchive["settings"] {
  const given = all.filter(
    ({ name, value, isDefault }) => name.startsWith("remote.") && !isDefault && value !== "",
  );
  return Object.fromEntries(given.map(({ name, value }) => [name, value]));
}

function notesOn(settings: NewBrokerArchive["settings"]): readonly string[] {
  const url = settings[URL_SETTING] ?? "";
  if (url.startsWith("file:")) return [`The archive ${url} must be the same directory there.`];
  const notes = FILE_SETTINGS.filter((name) => name in settings).map(
    (name) => `For the archive, copy ${settings[name]} to the new broker's machine.`,
  );
  if (settings["remote.storage.credentials"] === "aws") {
    return [...notes, "For the archive, give the new broker the AWS role of the others."];
  }
  if ("remote.storage.keys.file" in settings) return notes;
  return [...notes, "For the archive, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY there."];
}
