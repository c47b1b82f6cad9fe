import { type INestApplicationContext, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { OrdersModule } from "./orders-module.ts";
import { StratalogModule } from "./stratalog-module.ts";

/** Starts the application. An application with controllers uses `NestFactory.create` instead. */
export async function startApp(brokers: readonly string[]): Promise<INestApplicationContext> {
  @Module({ imports: [StratalogModule.forRoot({ brokers }), OrdersModule] })
  class AppModule {}

  const app = await NestFactory.createApplicationContext(AppModule, { logger: ["error", "warn"] });
  app.enableShutdownHooks(); // Without this call, SIGTERM ends the process and runs no hook.
  return app;
}
