# An S3 server, SeaweedFS, in which the brokers archive every new topic:
#   docker compose -f docker-compose.yml -f cluster/compose.archive.yml up -d --build --wait
# It is for trying the archive: its keys stand here, and its volume is on the same machine as the brokers'.
# Only containers of this network reach it.
x-keys: &keys
  AWS_ACCESS_KEY_ID: stratalog
  AWS_SECRET_ACCESS_KEY: only-for-this-machine

x-archiving: &archiving
  depends_on:
    s3: { condition: service_healthy }
  environment:
    <<: *keys
    STRATALOG_REMOTE_STORAGE_URL: s3://stratalog/archive
    STRATALOG_REMOTE_STORAGE_ENDPOINT: http://s3:8333
    STRATALOG_REMOTE_STORAGE_DEFAULT: "true"

services:
  s3:
    image: ${STRATALOG_S3_IMAGE:-chrislusf/seaweedfs:4.18}
    restart: unless-stopped
    # Its other ports ask for no keys, so they stay on the container's loopback.
    command:
      - server
      - -ip=127.0.0.1
      - -ip.bind=127.0.0.1
      - -master.telemetry=false
      - -volume.max=100
      - -s3
      - -s3.ip.bind=0.0.0.0
      - -s3.port.iceberg=0
    environment: *keys
    # Brokers never create their bucket. It is a folder of the filer, and the first check makes it.
    healthcheck:
      test:
        - CMD-SHELL
        - >-
          curl -fs http://127.0.0.1:8333/healthz &&
          { curl -fs http://127.0.0.1:8888/buckets/stratalog/ || curl -fs -X POST http://127.0.0.1:8888/buckets/stratalog/; }
      interval: 5s
      start_period: 60s
    volumes: ["s3:/data"]
  broker-1: *archiving
  broker-2: *archiving
  broker-3: *archiving

volumes:
  s3:
