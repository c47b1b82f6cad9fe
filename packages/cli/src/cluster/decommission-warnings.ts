import type { Admin } from "@stratalog/client";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { brokerNames } from "./repairs-text.ts";

/** An idle client of Kafka's protocol looks for new brokers this often, and the SDK every minute. */
const DISCOVERY_MS = 5 * 60_000;

type AdminQueries = Pick<Admin, "describeArchive" | "describeBroker">;

/** What stops working once only the brokers `staying` are left. */
export async function decommissionWarnings(
  admin: AdminQueries,
  staying: readonly number[],
  signal: AbortSignal,
): Promise<readonly (string | undefined)[]> {
  return await Promise.all([
    archiveWarning(admin, staying, signal),
    clientWarning(admin, staying, signal),
  ]);
}

async function archiveWarning(
  admin: AdminQueries,
  staying: readonly number[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const { value: archive } = await optionalAnswer((call) => admin.describeArchive(call), signal);
  if (archive === undefined) return uncheckedWarning(staying);
  // Without an archived topic, the archive still has the backup of users, settings and offsets.
  const isUsed = archive.topics.length > 0 || archive.brokers.some(({ url }) => url !== undefined);
  if (!isUsed) return undefined;
  const unable = archive.brokers
    .filter(({ brokerId }) => staying.includes(brokerId))
    .filter(({ url, isUsable, trouble }) => url === undefined || (!isUsable && trouble))
    .map(({ brokerId }) => brokerId);
  if (unable.length === 0) {
    const silent = staying.filter((id) => !archive.brokers.some(({ brokerId }) => brokerId === id));
    return silent.length === 0 ? undefined : uncheckedWarning(silent);
  }
  return (
    `${brokerNames(unable)} cannot use the archive, so the backup stops for what moves there: ` +
    "give every broker the same remote.* settings and keys, and check `strata cluster health`"
  );
}

function uncheckedWarning(ids: readonly number[]): string {
  return `${brokerNames(ids)} did not report on the archive in time: check \`strata cluster health\``;
}

async function clientWarning(
  admin: AdminQueries,
  staying: readonly number[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const answers = await Promise.all(
    staying.map((id) => optionalAnswer((call) => admin.describeBroker(id, call), signal)),
  );
  const uptimesMs = answers.flatMap(({ value }) => value?.uptimeMs ?? []);
  if (uptimesMs.some((ms) => ms >= DISCOVERY_MS)) return undefined;
  const verb = uptimesMs.length === staying.length ? "started" : "may have started";
  return (
    `every remaining broker ${verb} less than five minutes ago. An idle client that knows only ` +
    "the leaving brokers loses the cluster: keep one of them until the five minutes have passed " +
    "(`strata cluster decommission --cancel` keeps a broker), or restart such clients with the " +
    "new addresses"
  );
}
