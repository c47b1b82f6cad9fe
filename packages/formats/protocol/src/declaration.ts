/** A message, an enum or a service, in the JSON form that proto-loader reads. */
export interface Declaration {
  readonly fields?: Readonly<Record<string, FieldDeclaration>>;
  readonly oneofs?: Readonly<Record<string, { readonly oneof: readonly string[] }>>;
  readonly values?: Readonly<Record<string, number>>;
  readonly methods?: Readonly<Record<string, MethodDeclaration>>;
  readonly reserved?: readonly (string | readonly number[])[];
}

interface FieldDeclaration {
  readonly id: number;
  /** A scalar type such as "int64", or the name of a declaration. */
  readonly type: string;
  readonly rule?: "repeated";
  readonly options?: object;
}

export interface MethodDeclaration {
  readonly requestType: string;
  readonly responseType: string;
  readonly requestStream?: boolean;
  readonly responseStream?: boolean;
}
