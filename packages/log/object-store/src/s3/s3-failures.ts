import { systemCode } from "../io/system-code.ts";
import type { S3Address } from "../ports/store-address.ts";
import { StoreFailure, type StoreTrouble } from "../ports/store-failure.ts";
import type { WholeResponse } from "./http-exchange.ts";
import { errorWord } from "./s3-xml.ts";

type Diagnosis = readonly [trouble: StoreTrouble, advice: string];

const KEYS: Diagnosis = ["refused", "check the keys"];
const TOKEN: Diagnosis = ["refused", "renew the keys and their session token"];
const RIGHTS: Diagnosis = [
  "refused",
  "check the keys, and that they may list the bucket and get, put and delete its objects",
];
const KMS: Diagnosis = ["refused", "check the KMS key, and the permission to use it"];
const REGION: Diagnosis = ["wrong-region", "check the region and the endpoint"];
const FULL: Diagnosis = ["full", "make room in the store or raise the bucket's quota"];
const OVERLOADED: Diagnosis = ["overloaded", "check the store's load and its limits of requests"];
const GATEWAY: Diagnosis = ["unreachable", "check the store behind that proxy"];
const TIMEOUT: Diagnosis = ["slow", "check the network to the store"];
const INTERNAL: Diagnosis = ["faulty", "check the store's own log"];
const UNKNOWN: Diagnosis = ["other", "check the store's own log"];
const CONFLICT: Diagnosis = ["faulty", "check for other programs that change the bucket"];
const CORRUPTED: Diagnosis = [
  "faulty",
  "bytes changed in transit, so check the network and its proxies",
];

const BY_CODE: ReadonlyMap<string, Diagnosis> = new Map([
  ["NoSuchBucket", ["no-bucket", "create the bucket, or check its name"]],
  ["AccessDenied", RIGHTS],
  ["InvalidAccessKeyId", KEYS],
  ["SignatureDoesNotMatch", KEYS],
  ["ExpiredToken", TOKEN],
  ["InvalidToken", TOKEN],
  ["TokenRefreshRequired", TOKEN],
  ["RequestTimeTooSkewed", ["refused", "check the clocks of the broker and the store"]],
  ["AuthorizationHeaderMalformed", REGION],
  ["IllegalLocationConstraintException", REGION],
  ["InvalidRegion", REGION],
  ["QuotaExceeded", FULL],
  ["XMinioAdminBucketQuotaExceeded", FULL],
  ["RequestTimeout", TIMEOUT],
  ["BadDigest", CORRUPTED],
  ["IncompleteBody", CORRUPTED],
  ["OperationAborted", CONFLICT],
  ["SlowDown", OVERLOADED],
  ["ServiceUnavailable", OVERLOADED],
  ["RequestLimitExceeded", OVERLOADED],
  ["Throttling", OVERLOADED],
  ["ThrottlingException", OVERLOADED],
  ["KMS.ThrottlingException", OVERLOADED],
  [
    "InvalidObjectState",
    ["other", "restore frozen objects, and remove the bucket's lifecycle rule"],
  ],
]);

const BY_STATUS: ReadonlyMap<number, Diagnosis> = new Map([
  // S3 reports an error in the body if it has already sent the status.
  [200, INTERNAL],
  // Amazon answers this while its DNS is out of date, mostly for a new bucket.
  [307, ["faulty", "check the region and the endpoint, because redirects are not followed"]],
  [401, KEYS],
  [403, RIGHTS],
  [404, ["no-bucket", "check the bucket's name, the endpoint and the path style"]],
  [408, TIMEOUT],
  [429, OVERLOADED],
  [500, INTERNAL],
  [501, UNKNOWN],
  [503, OVERLOADED],
  [505, UNKNOWN],
  [507, FULL],
]);

/** The failure that an error response stands for. */
export function failureOfAnswer(
  address: S3Address,
  answer: WholeResponse,
  { isUpload = false } = {},
): StoreFailure {
  const { status, headers, body } = answer;
  const code = errorWord(body, "Code");
  const diagnosis = diagnosisOfAnswer(status, code);
  const [trouble, advice] = diagnosis;
  const region = headers["x-amz-bucket-region"] ?? errorWord(body, "Region");
  const isElsewhere = trouble === "wrong-region" || status === 307;
  let hint = isElsewhere && region ? `; the bucket is in ${String(region)}` : "";
  // A bucket policy that demands encryption answers like a missing permission.
  if (isUpload && (diagnosis === RIGHTS || (status === 501 && address.encryption))) {
    hint = "; also check that remote.storage.encryption and its KMS key suit the bucket";
  }
  const said = code === undefined ? status : `${status} ${code}`;
  return new StoreFailure(trouble, `${placeOf(address)} answered ${said}: ${advice}${hint}.`);
}

function diagnosisOfAnswer(status: number, code = ""): Diagnosis {
  const known = BY_CODE.get(code);
  if (known !== undefined) return known;
  if (status < 500 && /^kms[.:]/i.test(code)) return KMS;
  const usual = BY_STATUS.get(status);
  if (usual !== undefined) return usual;
  if (status >= 300 && status < 400) return REGION;
  // Besides 502 and 504, proxies have statuses of their own, such as Cloudflare's 520 to 530.
  return status >= 500 ? GATEWAY : UNKNOWN;
}

/** The failure of an upload to a store that has ignored the request to encrypt it. */
export function failureOfEncryption(address: S3Address): StoreFailure {
  const advice = "enable server-side encryption in the store, or remove remote.storage.encryption";
  return new StoreFailure(
    "other",
    `${placeOf(address)} did not confirm that it encrypted an upload: ${advice}.`,
  );
}

/** The failure to list the old versions in a bucket that is known to keep them. */
export function failureOfVersions(address: S3Address): StoreFailure {
  const advice = "give the brokers the permission s3:ListBucketVersions";
  const message = `${placeOf(address)} has versioning, and does not list old versions: ${advice}.`;
  return new StoreFailure("refused", message);
}

/** The failure of a listing that the store has taken for the download of an object. */
export function failureOfEndpoint(address: S3Address): StoreFailure {
  const { hostname, pathname } = new URL(address.endpoint);
  const { bucket } = address;
  const namesBucket = pathname.endsWith(`/${bucket}`) || hostname.startsWith(`${bucket}.`);
  const advice = namesBucket
    ? `remove the bucket's name, ${bucket}, from the endpoint`
    : "check that the endpoint names no bucket, and check the path style";
  const message = `${placeOf(address)} answered 404 NoSuchKey to a listing: ${advice}.`;
  return new StoreFailure("no-bucket", message);
}

/** The failure of a request that got no whole answer. */
export function failureOfConnection(address: S3Address, error: unknown): StoreFailure {
  const code = systemCode(error) ?? "no reason";
  const [trouble, advice] = diagnosisOfConnection(code);
  const message = `The connection to ${placeOf(address)} failed (${code}): ${advice}.`;
  return new StoreFailure(trouble, message);
}

function diagnosisOfConnection(code: string): Diagnosis {
  if (/CERT|SIGNATURE|ISSUER/.test(code))
    return ["refused", "check its certificate and the CA file"];
  if (/^(?:EPROTO$|ERR_SSL|HPE_)/.test(code))
    return ["unreachable", "check the endpoint's scheme and port"];
  return ["unreachable", "check the endpoint, the network, and that the store runs"];
}

/** The failure of an answer whose status is good and whose content is not. */
export function failureOfProtocol(
  address: S3Address,
  what: string,
  trouble: StoreTrouble = "other",
): StoreFailure {
  const advice = "check that the endpoint is an S3 store with ordinary buckets";
  return new StoreFailure(trouble, `${placeOf(address)} ${what}: ${advice}.`);
}

function placeOf({ url, endpoint }: S3Address): string {
  return `${url} at ${endpoint}`;
}
