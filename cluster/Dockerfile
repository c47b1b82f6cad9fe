# One image for the broker and the command line. Build arguments choose the base image, the
# registry that it comes from, and the npm registry.
ARG REGISTRY=""
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${REGISTRY}${BASE_IMAGE} AS aws-roles
ARG NPM_REGISTRY=""
WORKDIR /aws-roles
COPY cluster/aws-roles .
RUN if [ -n "$NPM_REGISTRY" ]; then export npm_config_registry="$NPM_REGISTRY"; fi \
  && npm ci --ignore-scripts --no-audit --no-fund

FROM ${REGISTRY}${BASE_IMAGE} AS build
# If empty, the package manager uses its default registry.
ARG NPM_REGISTRY=""
WORKDIR /src
COPY . .
RUN if [ -n "$NPM_REGISTRY" ]; then export npm_config_registry="$NPM_REGISTRY"; fi \
  && npm run setup
RUN if [ -n "$NPM_REGISTRY" ]; then \
    export npm_config_registry="$NPM_REGISTRY" pnpm_config_registry="$NPM_REGISTRY"; fi \
  && CI=true npx --yes "$(node -p 'require("./package.json").packageManager')" \
    --filter @stratalog/cli --prod deploy --legacy /app \
  && cp cluster/health.mjs /app/health.mjs \
  && install -m 755 cluster/health.sh /app/health.sh

FROM ${REGISTRY}${BASE_IMAGE}
# The health check works without curl too, so a build that reaches no Debian mirror goes on.
RUN (apt-get update && apt-get install --yes --no-install-recommends curl && apt-get clean) \
  || echo "warning: could not install curl; without it, each health check starts Node" >&2; \
  rm -rf /var/lib/apt/lists/*
# A new volume copies the mode of the data directory, so any user id can start a broker on it.
# The files that the broker creates there are for its own user only.
RUN groupadd --system --gid 10001 strata \
  && useradd --system --uid 10001 --gid strata --home-dir /var/lib/stratalog --no-log-init strata \
  && mkdir -p /var/lib/stratalog \
  && chown strata:strata /var/lib/stratalog \
  && chmod 1777 /var/lib/stratalog
COPY --from=aws-roles /aws-roles/node_modules /node_modules
COPY --from=build /app /app
RUN ln -s /app/bin/strata.js /usr/local/bin/strata
# The broker or the HTTP gateway tells the health check its address through /dev/shm, which a read-only
# root leaves writable.
ENV NODE_ENV=production STRATALOG_HEALTH_FILE=/dev/shm/stratalog-health.json
# The image's defaults. Without IMAGE_ in their names, they would override the user's YAML file.
ENV STRATALOG_IMAGE_DATA_DIR=/var/lib/stratalog STRATALOG_IMAGE_LISTENERS_HTTP_PORT=9644
USER strata
WORKDIR /var/lib/stratalog
VOLUME /var/lib/stratalog
# The client and HTTP ports of a broker without node.id and seeds.
EXPOSE 9105 9644
# A check that falls back to Node can take seconds on a busy machine. Docker 25 and later check every
# five seconds until the first success, and older engines wait for one interval.
HEALTHCHECK --interval=10s --timeout=20s --start-period=60s --retries=6 CMD ["/app/health.sh"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["strata"]
CMD ["broker"]
