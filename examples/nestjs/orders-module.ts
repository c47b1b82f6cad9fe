import {
  Inject,
  Injectable,
  Logger,
  Module,
  type OnApplicationBootstrap,
  type OnModuleDestroy,
  type OnModuleInit,
} from "@nestjs/common";
import {
  type Consumer,
  json,
  nonNull,
  type Producer,
  Stratalog,
  type Worker,
} from "@stratalog/client";

/** The value of a record in the topic "orders", and of a job in the queue "receipts". */
export interface Order {
  readonly id: string;
  readonly email: string;
}

/** Publishes orders. Inject it into a controller or into another service. */
@Injectable()
export class OrdersService implements OnModuleInit {
  readonly #log: Stratalog;
  readonly #producer: Producer<unknown, Order>;

  constructor(@Inject(Stratalog) log: Stratalog) {
    this.#log = log;
    this.#producer = log.producer({ value: json<Order>() });
  }

  async onModuleInit(): Promise<void> {
    await this.#log.admin().createTopic({ name: "orders", ifNotExists: true });
    await this.#log.admin().createQueue({ name: "receipts", ifNotExists: true });
  }

  async place(order: Order): Promise<void> {
    await this.#producer.send({ topic: "orders", key: order.id, value: order });
  }
}

/** Adds one job to the queue "receipts" for each order. */
@Injectable()
export class OrdersConsumer implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #log: Stratalog;
  #consumer: Consumer | undefined;

  constructor(@Inject(Stratalog) log: Stratalog) {
    this.#log = log;
  }

  onApplicationBootstrap(): void {
    this.#consumer = this.#log.consumer({ group: "billing", topics: ["orders"] });
    // Do not await this: it resolves only when the consumer closes. A rejection ends the process.
    void this.#consumer.transform({
      handler: ({ key, value }) => ({ topic: "receipts", key, value }),
    });
  }

  async onModuleDestroy(): Promise<void> {
    await this.#consumer?.close({ timeoutMs: 10_000 });
  }
}

/** Stands in for your mail provider's client. */
@Injectable()
export class Mailer {
  async sendReceipt(order: Order): Promise<void> {
    Logger.log(`Sending the receipt for ${order.id} to ${order.email}`);
  }
}

/** Sends the receipts, ten at a time. The queue retries a job whose handler throws. */
@Injectable()
export class ReceiptsWorker implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #log: Stratalog;
  readonly #mailer: Mailer;
  #worker: Worker | undefined;

  constructor(@Inject(Stratalog) log: Stratalog, @Inject(Mailer) mailer: Mailer) {
    this.#log = log;
    this.#mailer = mailer;
  }

  async onApplicationBootstrap(): Promise<void> {
    const receipts = this.#log.queue({ name: "receipts", value: nonNull(json<Order>()) });
    this.#worker = await receipts.work({
      concurrency: 10,
      handler: async ({ value }) => {
        await this.#mailer.sendReceipt(value);
      },
    });
  }

  async onModuleDestroy(): Promise<void> {
    await this.#worker?.close({ timeoutMs: 10_000 });
  }
}

/** Everything that concerns orders. */
@Module({
  providers: [OrdersService, OrdersConsumer, Mailer, ReceiptsWorker],
  exports: [OrdersService],
})
export class OrdersModule {}
