// Names that the examples of docs/guides/schemas.md use without declaring them.
export declare const serializer: { serialize(topic: string, value: unknown): Promise<Buffer> };
export declare const deserializer: { deserialize(topic: string, bytes: Buffer): Promise<unknown> };
