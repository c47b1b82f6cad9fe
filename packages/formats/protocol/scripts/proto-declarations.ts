import protobuf from "protobufjs";

export interface ProtoField {
  readonly name: string;
  readonly type: string;
  readonly number: number;
  readonly label: "single" | "optional" | "repeated" | "oneof";
  readonly oneof?: string;
  readonly comment: readonly string[];
}

export interface ProtoMessage {
  readonly kind: "message";
  readonly name: string;
  readonly comment: readonly string[];
  readonly fields: ProtoField[];
  readonly oneofs: string[];
}

export interface ProtoEnum {
  readonly kind: "enum";
  readonly name: string;
  readonly comment: readonly string[];
  readonly values: { readonly name: string; readonly comment: readonly string[] }[];
}

export interface ProtoMethod {
  readonly name: string;
  readonly request: string;
  readonly response: string;
  readonly streams: boolean;
  readonly comment: readonly string[];
}

export interface ProtoService {
  readonly kind: "service";
  readonly name: string;
  readonly comment: readonly string[];
  readonly methods: ProtoMethod[];
}

export type ProtoDeclaration = ProtoMessage | ProtoEnum | ProtoService;

/** The declarations of one file. Throws for those that the generated types cannot express. */
export function parseProto(text: string): ProtoDeclaration[] {
  const parsed = protobuf.parse(text, { keepCase: true, alternateCommentMode: true });
  const scope = parsed.package === undefined ? parsed.root : parsed.root.lookup(parsed.package);
  return scope instanceof protobuf.Namespace ? scope.nestedArray.map(declarationOf) : [];
}

function declarationOf(object: protobuf.ReflectionObject): ProtoDeclaration {
  const head = { name: object.name, comment: linesOf(object.comment) };
  if (object instanceof protobuf.Enum) {
    const names = Object.keys(object.values);
    const values = names.map((name) => ({ name, comment: linesOf(object.comments[name]) }));
    return { kind: "enum", ...head, values };
  }
  if (object instanceof protobuf.Service) {
    return { kind: "service", ...head, methods: object.methodsArray.map(methodOf) };
  }
  if (!(object instanceof protobuf.Type) || object.nestedArray.length > 0) {
    throw unsupported(object, "nested declarations and extensions");
  }
  const fields = object.fieldsArray.map(fieldOf);
  const oneofs = [...new Set(fields.flatMap(({ oneof }) => oneof ?? []))];
  return { kind: "message", ...head, fields, oneofs };
}

function fieldOf(field: protobuf.Field): ProtoField {
  if (field.map) throw unsupported(field, "maps");
  const { name, type, id: number, partOf } = field;
  const head = { name, type, number, comment: linesOf(field.comment) };
  // The parser gives each optional field a oneof of its own.
  if (field.options?.["proto3_optional"] === true) return { ...head, label: "optional" };
  if (partOf !== null) return { ...head, label: "oneof", oneof: partOf.name };
  return { ...head, label: field.repeated ? "repeated" : "single" };
}

function methodOf(method: protobuf.Method): ProtoMethod {
  const { name, requestType: request, responseType: response } = method;
  const streams = method.requestStream === true;
  if (streams !== (method.responseStream === true)) {
    throw unsupported(method, "streams in one direction");
  }
  return { name, request, response, streams, comment: linesOf(method.comment) };
}

function linesOf(comment: string | null | undefined): readonly string[] {
  return comment?.split("\n") ?? [];
}

function unsupported({ name }: protobuf.ReflectionObject, what: string): Error {
  return new Error(`${name}: ${what} are not supported`);
}
