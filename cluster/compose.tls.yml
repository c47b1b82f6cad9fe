# Adds mutual TLS to all ports, so clients have to present a certificate too:
#   node cluster/make-certs.mjs cluster/certs
#   docker compose -f docker-compose.yml -f cluster/compose.tls.yml up -d --build --wait
# Clients then pass the CA certificate, and their own certificate and key:
#   strata cluster status --brokers 127.0.0.1:9105 --tls-ca cluster/certs/ca.crt \
#     --tls-cert cluster/certs/client.crt --tls-key cluster/certs/client.key
x-tls: &tls
  environment:
    # Every port requires TLS, including the one for /readyz and /metrics.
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
    # The same CA signs client certificates, so the peer port accepts only these names. If you use
    # your own certificates, list the brokers' names here.
    STRATALOG_LISTENERS_PEER_TLS_BROKER_NAMES: stratalog-broker,broker-1,broker-2,broker-3
    STRATALOG_LISTENERS_HTTP_TLS_CERT_FILE: /certs/broker.crt
    STRATALOG_LISTENERS_HTTP_TLS_KEY_FILE: /certs/broker.key
    STRATALOG_LISTENERS_HTTP_TLS_CA_FILE: /certs/ca.crt
    STRATALOG_LISTENERS_HTTP_TLS_CLIENT_AUTH: required
    # Browsers have no client certificate. Run `strata console` with the flags above instead.
    STRATALOG_CONSOLE_MODE: "off"
    STRATALOG_TLS_CA: /certs/ca.crt
    STRATALOG_TLS_CERT: /certs/client.crt
    STRATALOG_TLS_KEY: /certs/client.key
  volumes: &certificates
    # The whole directory, so that brokers see a renewal. It is not read-only, because Docker must
    # create an empty ca.key to mount over if there is none.
    - ${STRATALOG_CERTS:-./cluster/certs}:/certs
    # Hides the CA's private key, which make-certs.mjs keeps in the same directory.
    - /dev/null:/certs/ca.key:ro

services:
  broker-1: *tls
  broker-2: *tls
  broker-3: *tls
  # It has a client certificate, so every request needs a token.
  http-gateway:
    command: >-
      http --host 0.0.0.0 --allow-host http-gateway
      --listen-cert /certs/broker.crt --listen-key /certs/broker.key
      --tls-ca /certs/ca.crt --tls-cert /certs/client.crt --tls-key /certs/client.key
    volumes: *certificates
