# Adds an S3 server (SeaweedFS), to which every topic is backed up:
#   docker compose -f docker-compose.yml -f cluster/compose.archive.yml up -d --build --wait
# Use it only to try tiered storage out: the keys are in this file, and the data is on the same
# machine as the brokers. Only containers in this network can reach the server.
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

services:
  s3:
    image: ${STRATALOG_S3_IMAGE:-chrislusf/seaweedfs:4.18}
    restart: unless-stopped
    # Only the S3 port requires keys, so the other ports stay on the container's loopback.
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
    # Brokers never create their bucket, so the first health check does, as a folder in the filer.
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
