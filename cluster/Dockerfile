# One image for the broker and the command line. Build arguments choose the base image, the
# registry that it comes from, and the npm registry.
ARG REGISTRY=""
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${REGISTRY}${BASE_IMAGE} AS build
# If empty, the package manager uses its default registry.
ARG NPM_REGISTRY=""
WORKDIR /src
COPY . .
RUN if [ -n "$NPM_REGISTRY" ]; then export npm_config_registry="$NPM_REGISTRY"; fi \
  && npm run setup \
  && CI=true npx --yes "$(node -p 'require("./package.json").packageManager')" \
    --filter @stratalog/cli --prod deploy --legacy /app \
  && cp cluster/health.mjs /app/health.mjs

FROM ${REGISTRY}${BASE_IMAGE}
RUN groupadd --system --gid 10001 strata \
  && useradd --system --uid 10001 --gid strata --home-dir /var/lib/stratalog --no-log-init strata \
  && mkdir -p /var/lib/stratalog \
  && chown strata:strata /var/lib/stratalog
COPY --from=build /app /app
RUN ln -s /app/bin/strata.js /usr/local/bin/strata
# The broker tells the health check its port through /dev/shm, which a read-only root leaves writable.
ENV NODE_ENV=production STRATALOG_HEALTH_FILE=/dev/shm/stratalog-health.json
# The image's defaults. Without IMAGE_ in their names, they would override the user's YAML file.
ENV STRATALOG_IMAGE_DATA_DIR=/var/lib/stratalog STRATALOG_IMAGE_LISTENERS_HTTP_PORT=9644
USER strata
WORKDIR /var/lib/stratalog
VOLUME /var/lib/stratalog
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=10 CMD ["node", "/app/health.mjs"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["strata"]
CMD ["broker"]
