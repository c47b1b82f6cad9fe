# The order service with PostgreSQL and the three brokers of the development cluster.
# Nothing is encrypted, so the ports are published on 127.0.0.1 only.
include:
  - ../../docker-compose.yml

services:
  postgres:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD: orders
    healthcheck:
      test: ["CMD", "pg_isready", "--host=127.0.0.1", "--username=postgres"]
      interval: 5s
      start_period: 60s
    restart: unless-stopped
    ports: ["127.0.0.1:5433:5432"]
    volumes: ["postgres:/var/lib/postgresql/data"]

  service:
    build:
      context: ../..
      dockerfile: examples/orders/Dockerfile
      network: ${STRATALOG_BUILD_NETWORK:-default}
      args:
        BASE_IMAGE: ${STRATALOG_REGISTRY:-}${STRATALOG_BASE_IMAGE:-node:26-bookworm-slim}
        NPM_REGISTRY: ${STRATALOG_NPM_REGISTRY:-}
    environment:
      STRATALOG_BROKERS: broker-1:9095,broker-2:9095,broker-3:9095
      DATABASE_URL: postgres://postgres:orders@postgres/postgres
    depends_on:
      broker-1: { condition: service_healthy }
      broker-2: { condition: service_healthy }
      broker-3: { condition: service_healthy }
      postgres: { condition: service_healthy }
    healthcheck:
      test: ["CMD", "node", "-e", "fetch('http://127.0.0.1:8080/health').then((r) => process.exit(r.ok ? 0 : 1))"]
      interval: 10s
      start_period: 60s
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1:8080:8080"]

volumes:
  postgres:
