# Encrypts everything between clients and brokers and among brokers; clients show a certificate too.
#   node cluster/make-certs.mjs cluster/certs
#   docker compose -f docker-compose.yml -f cluster/compose.tls.yml up -d --build --wait
# Clients then say what they trust and who they are:
#   strata cluster status --brokers 127.0.0.1:9105 --tls-ca cluster/certs/ca.crt \
#     --tls-cert cluster/certs/client.crt --tls-key cluster/certs/client.key
x-tls: &tls
  environment:
    # Nothing is open without TLS, /readyz and /metrics neither.
    STRATALOG_INSECURE: "false"
    STRATALOG_LISTENERS_CLIENT_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_CLIENT_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_CLIENT_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_CLIENT_TLS_CLIENT_AUTH: required
    STRATALOG_LISTENERS_EXTERNAL_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_EXTERNAL_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_EXTERNAL_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_EXTERNAL_TLS_CLIENT_AUTH: required
    STRATALOG_LISTENERS_KAFKA_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_KAFKA_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_KAFKA_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_KAFKA_TLS_CLIENT_AUTH: required
    STRATALOG_LISTENERS_KAFKA_EXTERNAL_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_KAFKA_EXTERNAL_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_KAFKA_EXTERNAL_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_KAFKA_EXTERNAL_TLS_CLIENT_AUTH: required
    STRATALOG_LISTENERS_PEER_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_PEER_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_PEER_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_PEER_TLS_CLIENT_AUTH: required
    # Clients have the same authority. With certificates of your own, name the brokers' here.
    STRATALOG_LISTENERS_PEER_TLS_BROKER_NAMES: stratalog-broker,broker-1,broker-2,broker-3
    STRATALOG_LISTENERS_HTTP_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_HTTP_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_HTTP_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_HTTP_TLS_CLIENT_AUTH: required
    # A browser has no certificate: `strata console`, with the flags above, serves the console.
    STRATALOG_CONSOLE_MODE: "off"
    STRATALOG_TLS_CA: /certs/ca.crt
    STRATALOG_TLS_CERT: /certs/client.crt
    STRATALOG_TLS_KEY: /certs/client.key
  volumes: ["${STRATALOG_CERTS:-./cluster/certs}:/certs:ro"]

services:
  broker-1: *tls
  broker-2: *tls
  broker-3: *tls
