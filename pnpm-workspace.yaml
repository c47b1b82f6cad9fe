packages:
  - packages/*
  - packages/{formats,cores,log,features,server,tools}/*
  - test
  - lab
  - bench
  - examples
  - scripts
  - scripts/docs

# Linked in the root's node_modules: our own packages, so that those that users install need not name the ones inside of
# them; and the tools, which the root's manifest leaves out because npm installs what it names with every `npm install` of
# this repository's git address. Of two versions pnpm hoists either, so test/repository/tidy allows only names with one version here.
# TypeScript has two, and is found through scripts/tools.mjs.
publicHoistPattern:
  - "@stratalog/*"
  - raft-ts
  - "@biomejs/biome"
  - "@types/node"
  - fast-check
  - oxlint
  - oxlint-tsgolint
  - rolldown
  - rolldown-plugin-dts
  - vitest

# No dependency may run code at install time: everything we use ships its binaries inside its package.
allowBuilds: {}
strictDepBuilds: false

overrides:
  # Several dependencies accept any version, and would bring the newest beside ours.
  "@types/node": "catalog:"
  # pnpm would install this optional peer. Once loaded it asks a cloud's metadata address for keys, which no test may do.
  "@aws-sdk/credential-provider-node": "-"

# One exact version of each dependency for the whole workspace. decisions/dependencies.md gives the reason for each.
catalog:
  "@arethetypeswrong/cli": 0.18.6
  "@biomejs/biome": 2.6.13
  "@grpc/grpc-js": 1.14.7
  "@grpc/proto-loader": 0.8.1
  "@grpc/reflection": 1.0.4
  "@nats-io/jetstream": 3.5.0
  "@nats-io/transport-node": 3.5.0
  "@nestjs/common": 12.9.0
  "@nestjs/core": 12.9.0
  "@node-rs/crc32": 1.10.8
  "@opentelemetry/api": 1.10.0
  "@opentelemetry/sdk-trace-node": 2.12.2
  "@peculiar/x509": 3.2.0
  "@platformatic/kafka": 2.20.0
  "@prometheus-io/client": 0.16.1
  "@types/express": 5.0.6
  "@types/node": 26.6.13
  "@types/pg": 8.23.1
  "@types/pg-copy-streams": 1.2.5
  "@vitest/coverage-v8": 5.1.2
  "@bomb.sh/tab": 0.0.24
  "@bufbuild/buf": 1.76.0
  "@bufbuild/protobuf": 2.17.0
  "@cfworker/json-schema": 5.2.1
  "@electric-sql/pglite": 0.6.4
  arktype: 3.0.11
  avsc: 5.7.9
  aws4fetch: 1.0.20
  axe-core: 4.14.2
  bullmq: 6.9.14
  cli-table3: 0.6.5
  commander: 15.1.0
  croner: 11.2.3
  csv-parse: 7.0.3
  drizzle-orm: 0.45.4
  eventsource-parser: 4.1.5
  express: 5.3.0
  fast-check: 5.0.1
  fzstd: 0.1.1
  grpc-health-check: 2.1.0
  ioredis: 6.2.0
  jose: 6.3.3
  kafkajs: 2.2.4
  kafkajs-snappy: 1.1.0
  kysely: 0.29.10
  level: 10.0.0
  lz4-napi: 2.10.0
  knip: 6.63.0
  oxlint: 1.101.0
  oxlint-tsgolint: 7.1.2003
  pg: 8.23.1
  pg-copy-streams: 7.0.0
  pino: 10.4.0
  playwright-core: 1.66.1
  preact: 11.3.1
  protobufjs: 8.8.1
  publint: 0.3.25
  re2js: 2.14.0
  reflect-metadata: 0.2.2
  rolldown: 1.6.0
  rolldown-plugin-dts: 0.31.3
  rxjs: 7.8.2
  standardwebhooks: 1.4.2
  typedoc: 0.28.20
  typedoc-plugin-markdown: 4.14.2
  typescript: 7.1.2
  valibot: 1.6.0
  vitest: 5.1.2
  yaml: 2.9.1
  zod: 4.7.4

# typedoc reads declarations through the compiler's JavaScript API, which TypeScript 7 does not have.
catalogs:
  typedoc:
    typescript: 6.0.3

