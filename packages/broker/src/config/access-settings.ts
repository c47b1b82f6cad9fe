import { nonEmptyText } from "./setting-types.ts";

const optionalText = (meaning: string) => nonEmptyText().optional().describe(meaning);

/** The settings of access control. Users, rights and the mode are metadata, not settings. */
export const accessSettings = {
  "access.admin.file": optionalText(
    "The first administrator of a cluster that never had users, as `strata user hash` prints it.",
  ),
  "access.admin.password.file": optionalText(
    "In place of access.admin.file: a file with the password of the first administrator.",
  ),
  "access.admin.name": optionalText("The user of access.admin.password.file. Unset: admin."),
  "access.oauth.issuer": optionalText("Accepts OAuth tokens (JWT) whose claim `iss` is this."),
  "access.oauth.audience": optionalText("The audience for which those tokens must be meant."),
  "access.oauth.audience.claim": nonEmptyText()
    .default("aud")
    .describe("The claim that is the audience, or a list with it; `client_id` for Amazon Cognito."),
  "access.oauth.jwks.url": optionalText(
    "Where the issuer publishes its keys: https, or http on loopback.",
  ),
  "access.oauth.jwks.ca.file": optionalText(
    "Authorities that sign the certificate of that URL, PEM. Unset: those that Node trusts.",
  ),
  "access.oauth.jwks.file": optionalText("The issuer's keys as a file, in place of the URL."),
  "access.oauth.user.claim": nonEmptyText()
    .default("sub")
    .describe(
      "The claim that names the user, who must exist in the cluster. Dots lead into nested claims.",
    ),
};
