import type {
  CallOptions,
  Client,
  ClientDuplexStream,
  ClientUnaryCall,
  Metadata,
  ServiceError,
} from "@grpc/grpc-js";

/**
 * A message for the encoder: omitted fields get their defaults. The generated interfaces describe
 * the decoder's output instead: scalars always present, absent messages null, absent optional
 * fields undefined.
 */
export type Input<T> = T extends string | number | boolean | Uint8Array | null | undefined
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Input<Item>[]
    : { readonly [Field in keyof T]?: Input<T[Field]> | undefined };

/** A call with one request and one response. Only a type; there are no values. */
export interface UnaryMethod<Request, Response> {
  readonly kind: "unary";
  readonly request: Request;
  readonly response: Response;
}

/** A call with a stream in each direction. Only a type; there are no values. */
export interface BidiMethod<Request, Response> {
  readonly kind: "bidi";
  readonly request: Request;
  readonly response: Response;
}

/** The client's function for a method. */
type ClientMethod<Method> =
  Method extends UnaryMethod<infer Request, infer Response>
    ? (
        request: Input<Request>,
        metadata: Metadata,
        options: CallOptions,
        callback: (error: ServiceError | null, response?: Response) => void,
      ) => ClientUnaryCall
    : Method extends BidiMethod<infer Request, infer Response>
      ? (metadata?: Metadata, options?: CallOptions) => ClientDuplexStream<Input<Request>, Response>
      : never;

/** A grpc-js client of one of the generated service interfaces. */
export type ServiceClient<Service> = Client & {
  readonly [Name in keyof Service]: ClientMethod<Service[Name]>;
};
