import { type AccessCommand, decideAccessChange } from "@stratalog/access";
import { accept } from "@stratalog/base";
import type { MetadataImage } from "../image.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";

/** Changes users, rights, quotas or the mode. The rules are those of `@stratalog/access`. */
export function handleChangeAccess(
  image: MetadataImage,
  command: AccessCommand,
  { random }: ControllerContext,
): CommandResult<{ readonly revision: number }> {
  const decision = decideAccessChange(image.access, command, random);
  if (!decision.ok) return decision;
  const records = decision.records.map((record) => ({ type: "access-changed" as const, record }));
  return accept(records, decision.response);
}
