import type { MethodDefinition, ServiceDefinition } from "@grpc/grpc-js";
import { fromJSON } from "@grpc/proto-loader";
import type { MessageTypeDefinition, PackageDefinition, Serialize } from "@grpc/proto-loader";
import { assert, present } from "@stratalog/base";
import type { Declaration, MethodDeclaration } from "./declaration.ts";
import type { AccessService } from "./gen/access.ts";
import type { AdminService } from "./gen/admin.ts";
import { DECLARATIONS, FILE_OPTIONS } from "./gen/declarations.ts";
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

/** Builds codecs and descriptors. For the whole contract, that costs more than starting Node. */
export function loadDefinitions(declarations = DECLARATIONS): PackageDefinition {
  const v1 = { options: FILE_OPTIONS, nested: declarations };
  // The loader's type demands mutable lists, and a comment for each method.
  const root = { nested: { stratalog: { nested: { v1 } } } } as Parameters<typeof fromJSON>[0];
  return fromJSON(root, LOADER_OPTIONS);
}

let reflected: PackageDefinition | undefined;

/**
 * Definitions for the reflection service. Every message carries the descriptors of the whole
 * package, and that service decodes each copy, so it gets only one message.
 */
export function reflectionDefinition(): PackageDefinition {
  const name = `${PROTOBUF_PACKAGE}.Record`;
  return (reflected ??= { [name]: present(loadDefinitions()[name], "a message of the contract") });
}

interface Method extends MethodDefinition<unknown, unknown> {
  /** The name of the request's message. */
  readonly requestName: string;
}

const services = new Map<string, Readonly<Record<string, Method>>>();

/** The definition of a service as grpc-js expects it, for clients and servers. */
export function serviceDefinition(name: WireServiceName): ServiceDefinition {
  return methodsOf(name);
}

function methodsOf(service: string): Readonly<Record<string, Method>> {
  let methods = services.get(service);
  if (methods === undefined) {
    const declared = present(DECLARATIONS[service]?.methods, "a service of the contract");
    methods = Object.fromEntries(
      Object.entries(declared).map(([name, method]) => [name, defineMethod(service, name, method)]),
    );
    services.set(service, methods);
  }
  return methods;
}

function defineMethod(service: string, name: string, method: MethodDeclaration): Method {
  const request = messageCodec<unknown>(method.requestType);
  const response = messageCodec<unknown>(method.responseType);
  return {
    path: `/${PROTOBUF_PACKAGE}.${service}/${name}`,
    originalName: name.replace(/^./, (first) => first.toLowerCase()),
    requestName: method.requestType,
    requestStream: method.requestStream === true,
    responseStream: method.responseStream === true,
    // Callers get the types of the messages from `Contract`.
    requestSerialize: request.encode as Serialize<unknown>,
    requestDeserialize: request.decode,
    responseSerialize: response.encode as Serialize<unknown>,
    responseDeserialize: response.decode,
  };
}

/** The definition of the method with a path of the contract, such as "/stratalog.v1.A/B". */
export function methodAt(path: string): Method {
  const [service = "", method = ""] = path.slice(`/${PROTOBUF_PACKAGE}.`.length).split("/");
  return present(methodsOf(service)[method], "a method of the contract");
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
  readonly encode: (message: Input<Message>) => Buffer;
  /** Throws when the bytes are not a valid message. */
  readonly decode: (bytes: Buffer) => Message;
}

/**
 * The codec of a message by its name in the .proto files. The caller must name the matching
 * generated type. The codec is built at its first use, because most programs need only a few.
 */
export function messageCodec<Message>(name: string): MessageCodec<Message> {
  assert(DECLARATIONS[name]?.fields !== undefined, () => `message ${name} is not defined`);
  let loaded: LoadedMessage<Message> | undefined;
  return {
    encode: (message) => (loaded ??= loadMessage<Message>(name)).serialize(message),
    decode: (bytes) => (loaded ??= loadMessage<Message>(name)).deserialize(bytes),
  };
}

type LoadedMessage<Message> = MessageTypeDefinition<Input<Message>, Message>;

const loadedMessages = new Map<string, unknown>();

function loadMessage<Message>(name: string): LoadedMessage<Message> {
  if (!loadedMessages.has(name)) {
    const definitions = loadDefinitions(Object.fromEntries(declarationsFor(name)));
    loadedMessages.set(name, definitions[`${PROTOBUF_PACKAGE}.${name}`]);
  }
  // The loader types every message as a plain object; a test checks the generated types.
  return loadedMessages.get(name) as LoadedMessage<Message>;
}

/** The declarations of a type and of all types in it. No message contains itself, so this ends. */
function declarationsFor(type: string): (readonly [string, Declaration])[] {
  const declaration = DECLARATIONS[type];
  if (declaration === undefined) return [];
  const fields = Object.values(declaration.fields ?? {});
  return [[type, declaration], ...fields.flatMap((field) => declarationsFor(field.type))];
}
