import { fileURLToPath, pathToFileURL } from "node:url";
import { isNameSegment } from "./object-names.ts";

/** Where a store is, and how it is reached. It holds no secret. */
export type StoreAddress = DirectoryAddress | S3Address;

/** A directory that exists. */
export interface DirectoryAddress {
  readonly kind: "directory";
  readonly url: string;
  readonly path: string;
}

/** The part of an S3 address that its URL gives. */
export interface S3Location {
  readonly kind: "s3";
  readonly url: string;
  readonly bucket: string;
  /** Empty, or with a slash at its end. */
  readonly prefix: string;
}

/** A prefix in a bucket of an S3-compatible store. */
export interface S3Address extends S3Location {
  /** An http or https URL without the bucket. */
  readonly endpoint: string;
  readonly region: string;
  /** Where to turn if the store answers that the bucket is not in `region`. */
  readonly fallback?: Pick<S3Address, "endpoint" | "region"> | undefined;
  /** Whether the bucket is named in the path, and not in the host. */
  readonly isPathStyle: boolean;
  /** Authorities in PEM that replace those of Node and of the system. */
  readonly caFile: string | undefined;
  readonly keys: KeySource;
  /** The server-side encryption of uploads, such as `aws:kms`. By default that of the bucket. */
  readonly encryption?: string | undefined;
  readonly kmsKeyId?: string | undefined;
}

/** Where the keys of a bucket come from. */
export type KeySource =
  | { readonly from: "file"; readonly path: string }
  | { readonly from: "environment" }
  | { readonly from: "aws" };

/** Why a URL is refused, as the end of a sentence. It never quotes the URL, which may hold a key. */
export interface UrlProblem {
  readonly problem: string;
}

/** Reads `s3://bucket/prefix` or `file:///path`. */
export function parseStoreUrl(url: string): DirectoryAddress | S3Location | UrlProblem {
  if (/^s3:\/\//i.test(url)) return parseS3Url(url.slice("s3://".length));
  if (!/^file:\/\/\//i.test(url)) {
    return { problem: "must be s3://bucket/prefix, or file:///path with three slashes" };
  }
  if (/[?#]/.test(url)) return { problem: 'must have "?" and "#" written as %3F and %23' };
  try {
    const path = fileURLToPath(url);
    return { kind: "directory", url: pathToFileURL(path).href, path };
  } catch {
    return { problem: 'is not a path on this machine; a "%" is written %25' };
  }
}

function parseS3Url(rest: string): S3Location | UrlProblem {
  if (/[@?]/.test(rest)) {
    return { problem: "must hold no user, password or query: keys come from a file or variables" };
  }
  const [bucket = "", ...folders] = rest.replace(/\/$/, "").split("/");
  if (bucket.length < 3 || !isNameSegment(bucket)) {
    return { problem: "must have the name of a bucket after s3://, without host or port" };
  }
  if (!folders.every(isNameSegment)) {
    return { problem: 'must have a prefix of letters, digits, ".", "_" and "-" between slashes' };
  }
  const prefix = folders.map((folder) => `${folder}/`).join("");
  return { kind: "s3", url: ["s3:/", bucket, ...folders].join("/"), bucket, prefix };
}
