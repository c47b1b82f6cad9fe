// An entry of its own, so that only the thread of a store loads the adapters and the signer.
export { DirectoryObjectStore } from "./directory/directory-object-store.ts";
export { S3ObjectStore } from "./s3/s3-object-store.ts";
