import { type DynamicModule, Inject, Module, type OnApplicationShutdown } from "@nestjs/common";
import { connect, type ConnectOptions, Stratalog } from "@stratalog/client";

/** Provides one client to the whole application, and closes it at the end of the shutdown. */
@Module({})
export class StratalogModule implements OnApplicationShutdown {
  readonly #log: Stratalog;

  static forRoot(options: ConnectOptions): DynamicModule {
    return {
      module: StratalogModule,
      global: true,
      providers: [{ provide: Stratalog, useFactory: () => connect(options) }],
      exports: [Stratalog],
    };
  }

  constructor(@Inject(Stratalog) log: Stratalog) {
    this.#log = log;
  }

  async onApplicationShutdown(): Promise<void> {
    await this.#log.close({ timeoutMs: 5_000 });
  }
}
