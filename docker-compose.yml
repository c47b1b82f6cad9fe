# A development cluster of three brokers on this machine:
#   docker compose up -d --build --wait
#
# From the host:
#   SDK and strata   127.0.0.1:9105,127.0.0.1:9115,127.0.0.1:9125
#   Kafka clients    localhost:9092
#   web console      http://127.0.0.1:9654
# From a container in the same network:
#   SDK and strata   broker-1:9095,broker-2:9095,broker-3:9095
#   Kafka clients    broker-1:9092
#
# With `--profile http` after `docker compose`, a gateway serves the HTTP API too: at
# http://127.0.0.1:9640 from the host, and at http://http-gateway:9640 from a container.
#
# Nothing is encrypted, so the ports are published on 127.0.0.1 only. cluster/compose.tls.yml adds TLS.
x-environment: &environment
  # Lets strata find the cluster: docker compose exec broker-1 strata cluster status
  STRATALOG_BROKERS: broker-1:9095,broker-2:9095,broker-3:9095
  STRATALOG_SEEDS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  STRATALOG_INSECURE: "true"
  STRATALOG_LISTENERS_CLIENT_HOST: 0.0.0.0
  STRATALOG_LISTENERS_CLIENT_PORT: "9095"
  STRATALOG_LISTENERS_EXTERNAL_HOST: 0.0.0.0
  STRATALOG_LISTENERS_EXTERNAL_PORT: "9096"
  STRATALOG_LISTENERS_EXTERNAL_ADVERTISED_HOST: 127.0.0.1
  STRATALOG_LISTENERS_KAFKA_HOST: 0.0.0.0
  STRATALOG_LISTENERS_KAFKA_PORT: "9092"
  STRATALOG_LISTENERS_KAFKA_EXTERNAL_HOST: 0.0.0.0
  STRATALOG_LISTENERS_KAFKA_EXTERNAL_PORT: "9097"
  STRATALOG_LISTENERS_KAFKA_EXTERNAL_ADVERTISED_HOST: 127.0.0.1
  STRATALOG_LISTENERS_PEER_HOST: 0.0.0.0
  STRATALOG_LISTENERS_PEER_PORT: "9093"
  # Serves health checks, the console, and metrics for cluster/compose.metrics.yml.
  STRATALOG_LISTENERS_HTTP_HOST: 0.0.0.0
  STRATALOG_LISTENERS_HTTP_PORT: "9644"
  STRATALOG_CONSOLE_MODE: "on"

x-broker: &broker
  image: ${STRATALOG_IMAGE:-stratalog:dev}
  # With this check, --wait returns once the broker has caught up, so it is safe to restart the next
  # one. The image's own check only tests that the process is alive.
  healthcheck:
    test: /app/health.sh '/readyz?replicas=caught-up'
  init: true
  restart: unless-stopped
  stop_grace_period: 20s

services:
  broker-1:
    <<: *broker
    # Only this service builds the image, because some engines fail to build it three times at once.
    build:
      context: .
      dockerfile: cluster/Dockerfile
      network: ${STRATALOG_BUILD_NETWORK:-default}
      args:
        REGISTRY: ${STRATALOG_REGISTRY:-}
        BASE_IMAGE: ${STRATALOG_BASE_IMAGE:-node:26-bookworm-slim}
        NPM_REGISTRY: ${STRATALOG_NPM_REGISTRY:-}
    environment:
      <<: *environment
      STRATALOG_NODE_ID: "1"
      STRATALOG_LISTENERS_CLIENT_ADVERTISED_HOST: broker-1
      STRATALOG_LISTENERS_KAFKA_ADVERTISED_HOST: broker-1
      STRATALOG_LISTENERS_PEER_ADVERTISED_HOST: broker-1
      STRATALOG_LISTENERS_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_PORT_1:-9105}"
      STRATALOG_LISTENERS_KAFKA_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_KAFKA_PORT_1:-9092}"
      STRATALOG_CONSOLE_URL: "http://127.0.0.1:${STRATALOG_HTTP_PORT_1:-9654}/"
    ports:
      - "127.0.0.1:${STRATALOG_PORT_1:-9105}:9096"
      - "127.0.0.1:${STRATALOG_KAFKA_PORT_1:-9092}:9097"
      - "127.0.0.1:${STRATALOG_HTTP_PORT_1:-9654}:9644"
    volumes: ["broker-1:/var/lib/stratalog"]
  broker-2:
    <<: *broker
    pull_policy: never
    environment:
      <<: *environment
      STRATALOG_NODE_ID: "2"
      STRATALOG_LISTENERS_CLIENT_ADVERTISED_HOST: broker-2
      STRATALOG_LISTENERS_KAFKA_ADVERTISED_HOST: broker-2
      STRATALOG_LISTENERS_PEER_ADVERTISED_HOST: broker-2
      STRATALOG_LISTENERS_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_PORT_2:-9115}"
      STRATALOG_LISTENERS_KAFKA_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_KAFKA_PORT_2:-9102}"
      STRATALOG_CONSOLE_URL: "http://127.0.0.1:${STRATALOG_HTTP_PORT_2:-9664}/"
    ports:
      - "127.0.0.1:${STRATALOG_PORT_2:-9115}:9096"
      - "127.0.0.1:${STRATALOG_KAFKA_PORT_2:-9102}:9097"
      - "127.0.0.1:${STRATALOG_HTTP_PORT_2:-9664}:9644"
    volumes: ["broker-2:/var/lib/stratalog"]
  broker-3:
    <<: *broker
    pull_policy: never
    environment:
      <<: *environment
      STRATALOG_NODE_ID: "3"
      STRATALOG_LISTENERS_CLIENT_ADVERTISED_HOST: broker-3
      STRATALOG_LISTENERS_KAFKA_ADVERTISED_HOST: broker-3
      STRATALOG_LISTENERS_PEER_ADVERTISED_HOST: broker-3
      STRATALOG_LISTENERS_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_PORT_3:-9125}"
      STRATALOG_LISTENERS_KAFKA_EXTERNAL_ADVERTISED_PORT: "${STRATALOG_KAFKA_PORT_3:-9112}"
      STRATALOG_CONSOLE_URL: "http://127.0.0.1:${STRATALOG_HTTP_PORT_3:-9674}/"
    ports:
      - "127.0.0.1:${STRATALOG_PORT_3:-9125}:9096"
      - "127.0.0.1:${STRATALOG_KAFKA_PORT_3:-9112}:9097"
      - "127.0.0.1:${STRATALOG_HTTP_PORT_3:-9674}:9644"
    volumes: ["broker-3:/var/lib/stratalog"]
  http-gateway:
    <<: *broker
    profiles: [http]
    pull_policy: never
    # Without access control, the gateway answers only under loopback's names and this one.
    command: http --host 0.0.0.0 --allow-host http-gateway --insecure --auth-insecure
    environment:
      STRATALOG_BROKERS: broker-1:9095,broker-2:9095,broker-3:9095
    healthcheck:
      test: /app/health.sh /healthz
    ports:
      - "127.0.0.1:${STRATALOG_GATEWAY_PORT:-9640}:9640"

volumes:
  broker-1:
  broker-2:
  broker-3:
