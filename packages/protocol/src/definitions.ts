import type { MethodDefinition, ServiceDefinition } from "@grpc/grpc-js";
import { loadFileDescriptorSetFromBuffer } from "@grpc/proto-loader";
import type { MessageTypeDefinition, PackageDefinition } from "@grpc/proto-loader";
import { assert, present } from "@stratalog/base";
import type { AccessService } from "./gen/access.ts";
import type { AdminService } from "./gen/admin.ts";
import { DESCRIPTOR_SET_BASE64 } from "./gen/descriptor-set.ts";
import type { FetchService } from "./gen/fetch.ts";
import type { GroupService } from "./gen/groups.ts";
import type { MetadataService } from "./gen/metadata.ts";
import type { ProduceService } from "./gen/produce.ts";
import type { QueueService } from "./gen/queues.ts";
import type { StreamService } from "./gen/streams.ts";
import type { TransactionService } from "./gen/transactions.ts";
import type { Input } from "./method.ts";

/** The protobuf package of every service. */
export const PROTOBUF_PACKAGE = "stratalog.v1";

/** The services of a broker, by their names in the .proto files. */
export interface Contract {
  readonly ProduceService: ProduceService;
  readonly FetchService: FetchService;
  readonly MetadataService: MetadataService;
  readonly AdminService: AdminService;
  readonly GroupService: GroupService;
  readonly TransactionService: TransactionService;
  readonly QueueService: QueueService;
  readonly StreamService: StreamService;
  readonly AccessService: AccessService;
}

/** Name of a service. */
export type ServiceName = keyof Contract;

/** Also the service that only carries calls of the others, and so exists on sockets alone. */
export type WireServiceName = ServiceName | "CallService";

/**
 * 64-bit integers become numbers. A value above 2^53 is rounded, but never to a safe integer, so
 * the checks of `wire-number.ts` refuse it. Bytes are views of the received message.
 */
const LOADER_OPTIONS = { longs: Number, enums: String, defaults: true, oneofs: true } as const;

/** All definitions of the .proto files. */
export const packageDefinition: PackageDefinition = loadFileDescriptorSetFromBuffer(
  Buffer.from(DESCRIPTOR_SET_BASE64, "base64"),
  LOADER_OPTIONS,
);

/**
 * Definitions for the reflection service. Every message of the package carries the descriptors of
 * all files, and that service decodes each copy. Keeping one message per set of descriptors loses
 * nothing, and halves the start time of a broker.
 */
export function reflectionDefinition(): PackageDefinition {
  const seen = new Set<unknown>();
  const few = Object.entries(packageDefinition).filter(([, definition]) => {
    const files =
      "fileDescriptorProtos" in definition ? definition.fileDescriptorProtos : undefined;
    if (files === undefined || seen.has(files)) return false;
    seen.add(files);
    return true;
  });
  return Object.fromEntries(few);
}

/** The definition of a service as grpc-js expects it, for clients and servers. */
export function serviceDefinition(name: WireServiceName): ServiceDefinition {
  const definition = packageDefinition[`${PROTOBUF_PACKAGE}.${name}`];
  assert(
    definition !== undefined && !("format" in definition),
    () => `service ${name} is not defined`,
  );
  // proto-loader and grpc-js declare the same structure; the loader's types omit fields that only
  // grpc-js reads.
  return definition as ServiceDefinition;
}

/** The definition of the method with a path of the contract, such as "/stratalog.v1.A/B". */
export function methodAt(path: string): MethodDefinition<unknown, unknown> {
  const [service = "", method = ""] = path.slice(`/${PROTOBUF_PACKAGE}.`.length).split("/");
  return present(serviceDefinition(service as WireServiceName)[method], "a method of the contract");
}

const encodings = new WeakMap<object, { bytes?: Buffer }>();

/** Marks a response that answers many calls and never changes, so that it is encoded only once. */
export function sharedResponse<Response extends object>(response: Response): Response {
  encodings.set(response, {});
  return response;
}

/** Stands for a response that is encoded already. */
export function encodedResponse(bytes: Buffer): object {
  const response = {};
  encodings.set(response, { bytes });
  return response;
}

/** The definition for our servers: a request stays encoded, so that its caller is checked first. */
export function serverDefinition(name: WireServiceName): ServiceDefinition {
  const methods = Object.entries(serviceDefinition(name)).map(([key, method]) => {
    const requestDeserialize = (bytes: Buffer): Buffer => bytes;
    const responseSerialize = (response: object): Buffer => {
      const shared = encodings.get(response);
      if (shared === undefined) return method.responseSerialize(response);
      return (shared.bytes ??= method.responseSerialize(response));
    };
    return [key, { ...method, requestDeserialize, responseSerialize }] as const;
  });
  return Object.fromEntries(methods);
}

/** Encodes and decodes one message outside a call. */
interface MessageCodec<Message> {
  encode(message: Input<Message>): Buffer;
  /** Throws when the bytes are not a valid message. */
  decode(bytes: Buffer): Message;
}

/**
 * The codec of a message by its name in the .proto files. The caller must name the matching
 * generated type.
 */
export function messageCodec<Message>(name: string): MessageCodec<Message> {
  const definition = packageDefinition[`${PROTOBUF_PACKAGE}.${name}`];
  assert(
    definition !== undefined && "serialize" in definition,
    () => `message ${name} is not defined`,
  );
  // The loader types every message as a plain object; a test checks the generated types.
  const codec = definition as unknown as MessageTypeDefinition<Input<Message>, Message>;
  return { encode: codec.serialize, decode: codec.deserialize };
}
