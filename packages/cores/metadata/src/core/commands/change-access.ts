import { type AccessCommand, decideAccessChange, isSimpleUserName } from "@stratalog/access";
import { accept, type Refusal, refuse } from "@stratalog/base";
import { LEVEL } from "../feature-level.ts";
import type { MetadataImage } from "../image.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";

/** Refuses access control while a broker may run a release that would not enforce it. */
export function refuseEarlyAccess({ featureLevel }: MetadataImage): Refusal | undefined {
  if (featureLevel >= LEVEL.accessControl) return undefined;
  return refuse(
    "UNSUPPORTED_VERSION",
    `users and permissions exist from feature level ${LEVEL.accessControl} on, and the ` +
      `cluster is at ${featureLevel}: run \`strata cluster upgrade finish\` first`,
  );
}

/** Changes users, rights, quotas or the mode. The rules are those of `@stratalog/access`. */
export function handleChangeAccess(
  image: MetadataImage,
  command: AccessCommand,
  { random }: ControllerContext,
): CommandResult<{ readonly revision: number }> {
  const decision = refuseEarlyAccess(image) ?? decideAccessChange(image.access, command, random);
  if (!decision.ok) return decision;
  const hasNewName = decision.records.some(
    (record) => record.type === "user-set" && !isSimpleUserName(record.user.name),
  );
  if (hasNewName && image.featureLevel < LEVEL.anyUserName) {
    return refuse(
      "UNSUPPORTED_VERSION",
      `before feature level ${LEVEL.anyUserName} a user's name has 1 to 128 letters, digits and ` +
        "_ . @ -, and begins with none of . @ -: run `strata cluster upgrade finish` first",
    );
  }
  const hasTransactionRight = decision.records.some(
    (record) =>
      record.type === "user-set" &&
      record.user.grants.some(({ resource }) => resource === "transaction"),
  );
  if (hasTransactionRight && image.featureLevel < LEVEL.transactions) {
    return refuse(
      "UNSUPPORTED_VERSION",
      `permissions on transactions exist from feature level ${LEVEL.transactions} on, and the ` +
        `cluster is at ${image.featureLevel}: run \`strata cluster upgrade finish\` first`,
    );
  }
  const records = decision.records.map((record) => ({ type: "access-changed" as const, record }));
  return accept(records, decision.response);
}
